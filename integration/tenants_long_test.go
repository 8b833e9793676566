//go:build long

package integration

import (
	"testing"
)

// TestLearnFromTopicsPerTenant: what PostgreSQL lost is learned from the topics
// of all tenants, those included that came up after what it still knows.
func TestLearnFromTopicsPerTenant(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*filter, *testing.T){"running": nil, "stopped": (*filter).term, "killed": (*filter).kill} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, pg := bundleOnOwnPostgres(t, setup{Partitions: 2, NoTopics: true})
			env := b.byTenant(t, "t0", "t1", "t2")
			b.command(t, env, "topics", "ensure", b.raw[0], "--scope", "t0,t1")
			f := b.start(t, 0, env...)
			b.produce(t, b.ofTenants("a", 12, 2)...)
			b.awaitHandled(t)
			copied := b.copyData(t, pg)
			b.command(t, env, "topics", "ensure", b.raw[0], "--scope", "t2")
			lost := append(b.ofTenants("b", 12, 3), b.ofTenants("a", 12, 2)...)
			b.produce(t, lost...)
			b.awaitOutputs(t)
			if end != nil {
				end(f, t)
			}
			b.putBack(t, pg, copied)
			b.produce(t, append(b.ofTenants("b", 15, 3), b.ofTenants("a", 15, 3)...)...)
			if end != nil {
				f = b.start(t, 0, env...)
			}
			b.judgeLearned(t, f, float64(len(lost)))
			b.ofTheirTenants(t)
		})
	}
}

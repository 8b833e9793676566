package integration

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

//suite:full
func TestRetireReportsFilesThatVanishedWithRaw(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 2, Hub: true, NoTopics: true})
	raw, intake := b.raw[0], "intake."+b.raw[0]
	env := b.byTenant(t, "acme")
	b.command(t, env, "topics", "ensure", raw, "--scope", "acme")
	b.act(t, 0, "", env, "import", b.file(t, "known.csv", cacheHeader+cached("gamma:rest", "2", "x", time.Hour, "30d")))
	f := b.start(t, 0, env...)
	for n := range 2 {
		b.ingest(t, in(n, order("acme:edifact", fmt.Sprint("A", n), 5), order("acme:edifact", fmt.Sprint("B", n), 5))...)
	}
	b.awaitOutputs(t)
	b.ingest(t, in0(keyed("gamma:rest", "2", []byte("x")))) // this duplicate's missing topic blocks the partition
	b.awaitSQL(t, `select count(held) > 0 from dedup_position`)
	lost := in(0, order("acme:edifact", "D", 5), order("acme:edifact", "E", 5))
	b.ingest(t, lost...)
	f.term(t)
	old := raw + "@" + ask[string](t, b, `select min(topic_id::text) from dedup_position where not intake`)
	b.deleteTopic(t, raw)
	b.command(t, env, "topics", "ensure", raw, "--scope", "acme")
	require.Regexp(t, `FAIL .*no longer exists`, b.try(t, env, "doctor").stdout)

	said := b.act(t, 0, intake+"/0: files 1..2,", env, "topics", "retire", old)
	require.NotContains(t, said, intake+"/1", "its files were all filtered")
	require.Contains(t, said, "dedup dismiss "+intake+"/0/1")
	f = b.start(t, 0, env...)
	doctor := b.try(t, env, "doctor")
	require.Equal(t, 1, doctor.code)
	require.Regexp(t, `FAIL .*files 1\.\.2`, doctor.stdout)

	b.ingest(t, append(lost, in0(order("acme:edifact", "A0", 5)))...)
	b.awaitSQL(t, `select count(*) = 6 and sum(retry_count) = 1 from dedup_ledger where scope like 'acme:%' and alias_of is null`)
	b.act(t, 0, "dismissed", append(f.server(), env...), "dismiss", intake+"/0/1")
	b.command(t, env, "doctor")
}

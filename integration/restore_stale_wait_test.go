package integration

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

func withoutRedis(env ...string) []string {
	return append(env, "DEDUP_REDIS_ADDRS=", "DEDUP_REDIS_USERNAME=", "DEDUP_REDIS_PASSWORD=")
}

// awaitWaitOrClean waits until /readyz shows a wait for a recovery, or clean has over n records.
func (b *bundle) awaitWaitOrClean(t *testing.T, f *filter, n int) {
	t.Helper()
	until(t, "a partition waits or commits", func(ctx context.Context) (bool, error) {
		_, said, _ := f.get(ctx, "/readyz")
		return strings.Contains(said, `"reason":"awaits_recovery"`) || len(b.committedIn(t, b.clean...)) > n, nil
	})
}

// Each of two processes has lost keys whose resends the other one holds.
//
//suite:full
func TestProcessesRecoverForEachOther(t *testing.T) {
	t.Parallel()
	const partitions, each = 4, 150
	b, pg := bundleOnOwnPostgres(t, setup{Hub: true, Partitions: partitions})
	first, second := b.start(t, 0, withoutRedis()...), b.start(t, 1, withoutRedis()...)
	backup := b.copyData(t, pg)
	send := func(shift int, by func(*testing.T, ...message)) {
		for p := range partitions {
			by(t, in((p+shift)%partitions, distinctOrders(string(rune('a'+p)), each)...)...)
		}
	}
	send(0, b.submit)
	b.awaitDrained(t)
	first.term(t)
	second.term(t)
	b.putBack(t, pg, backup)
	send(1, b.resendRaw)
	b.launch(t, 0, withoutRedis()...)
	b.launch(t, 1, withoutRedis()...)
	b.awaitDrained(t)
	b.requireClean(t, partitions*each)
}

// The filter keeps running, and partition 1 has lost nothing, so its fencing token stays valid.
//
//suite:full
func TestRunningFilterWaitsForRecoveryWithoutRedis(t *testing.T) {
	t.Parallel()
	for name, flows := range map[string]string{
		"one key": "", "aliases": `- {match: "acme:edifact", extractors: [header], aliases: [edifact]}`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, pg := bundleOnOwnPostgres(t, setup{Hub: flows == "", Partitions: 2, Flows: flows})
			orders := func(primary string) []message {
				all := distinctOrders("a", 50)
				for i := 0; flows != "" && i < len(all); i++ {
					all[i] = withHeader(all[i], "dedup-key", append([]byte(primary), byte('A'+i/10), byte('0'+i%10)))
				}
				return all
			}
			f := b.start(t, 0, withoutRedis()...)
			backup := b.copyData(t, pg)
			b.submit(t, orders("first")...)
			b.awaitDrained(t)
			end := b.openTransaction(t, b.duplicates, 0)
			b.putBack(t, pg, backup)
			b.resendRaw(t, in(1, orders("second")...)...)
			b.awaitWaitOrClean(t, f, 50)
			end(kgo.TryAbort)
			b.awaitDrained(t)
			b.requireClean(t, 50)
			require.Contains(t, b.try(t, withoutRedis(), "doctor", "--deep").stdout, "no key was accepted twice")
		})
	}
}

// With its marks forged, partition 0 does not look stale, and the resends pass.
//
//suite:full
func TestDoctorFindsKeysThatRecoveryFoundDelivered(t *testing.T) {
	t.Parallel()
	b, pg := bundleOnOwnPostgres(t, setup{Hub: true, Partitions: 2})
	f := b.start(t, 0, withoutRedis()...)
	backup := b.copyData(t, pg)
	b.submit(t, distinctOrders("a", 12)...)
	b.awaitDrained(t)
	f.term(t)
	b.putBack(t, pg, backup)
	b.asOwner(t, `create function forge() returns trigger language plpgsql as $$ begin new.known_by := public.dedup_server(); return new; end $$;
		create trigger forge before update on dedup_position for each row execute function forge();
		update dedup_position set seq = seq`)
	end := b.openTransaction(t, b.duplicates, 0)
	b.resendRaw(t, in(1, distinctOrders("a", 12)...)...)
	b.launch(t, 0, withoutRedis()...)
	b.awaitSQL(t, `select w_offset = 12 from dedup_position where not intake and partition = 1`)
	end(kgo.TryAbort)
	b.awaitDrained(t)
	b.requireClean(t, 24)
	said := b.try(t, withoutRedis(), "doctor", "--deep")
	require.Equal(t, 1, said.code)
	require.Contains(t, said.stdout, "and 2 more that were accepted twice")
}

// Partition 0 is blocked after a restore. Only the scope of its lost records waits, and its tenant's documents.
//
//suite:full
func TestBlockedRecoveryStopsOnlyItsScopes(t *testing.T) {
	t.Parallel()
	b, pg := bundleOnOwnPostgres(t, setup{Hub: true, Partitions: 4})
	f := b.start(t, 0, withoutRedis()...)
	backup := b.copyData(t, pg)
	b.submit(t, distinctOrders("a", 10)...)
	b.awaitDrained(t)
	f.term(t)
	b.putBack(t, pg, backup)
	b.deleteRecords(t, b.clean[0], 0, 1)
	b.resendRaw(t, in(1, distinctOrders("a", 10)[1:]...)...)
	b.resendRaw(t, in(2, order("beta:edifact", "a1", 5), keyed("acme:other", "a1", []byte("plain")))...)
	b.resendRaw(t, in(3, order("acme:other", "a1", 5))...) // repeats a lost order on another flow

	f = b.launch(t, 0, withoutRedis()...)
	b.awaitSQL(t, `select w_offset = 2 from dedup_position where not intake and partition = 2`)
	for _, waiting := range []int{1, 3} {
		f.awaitLog(t, fmt.Sprintf(`partition=%d awaited="%s/0 (outputs_gone)"`, waiting, b.raw[0]))
	}
	b.awaitWaitOrClean(t, f, 9+2)
	b.requireClean(t, 9+2)
	b.awaitSQL(t, `select held = 'outputs_gone' and held_claim = claim from dedup_position where not intake and partition = 0`)
	require.Contains(t, b.try(t, withoutRedis(), "doctor").stdout, "dedup repair "+b.raw[0]+"/0 --accept-gap")
	b.act(t, 0, "recovers from the remaining outputs", withoutRedis(), "repair", b.raw[0]+"/0", "--accept-gap")
	f.term(t) // a start is quicker than the next check of a blocked partition
	b.launch(t, 0, withoutRedis()...)
	b.awaitDrained(t)
	b.requireClean(t, 9+2)
}

// An open transaction keeps partition 0 from recovering, and the resends arrive on partition 1.
// The backup is older than the positions, so only the group's offsets show partition 0.
//
//suite:full
func TestResendsWaitForRecoveryWithoutRedis(t *testing.T) {
	t.Parallel()
	b, pg := bundleOnOwnPostgres(t, setup{Hub: true, Partitions: 2})
	backup := b.copyData(t, pg)
	f := b.start(t, 0, withoutRedis()...)
	b.submit(t, distinctOrders("a", 50)...)
	b.awaitDrained(t)
	f.term(t)
	b.putBack(t, pg, backup)
	end := b.openTransaction(t, b.duplicates, 0)
	b.resendRaw(t, in(1, distinctOrders("a", 50)...)...)
	b.awaitWaitOrClean(t, b.launch(t, 0, withoutRedis()...), 50)
	end(kgo.TryAbort)
	b.awaitDrained(t)
	b.requireClean(t, 50)
	require.Contains(t, b.try(t, withoutRedis(), "doctor", "--deep").stdout, "no key was accepted twice")
}

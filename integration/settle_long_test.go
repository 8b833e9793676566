//go:build long

package integration

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestRepairByWord: another tool has deleted the group's offsets, and retention
// the outputs. Whether a message that was decided is committed nobody can tell
// but the operator: it comes again, or it does not.
func TestRepairByWord(t *testing.T) {
	t.Parallel()
	for word, c := range map[string]struct {
		first  string // the output of the first record
		second int    // outputs of the second, a duplicate
	}{"committed": {"", 0}, "aborted": {"NEW", 1}, "committed --resume-at 1": {"", 1}} {
		t.Run(word, func(t *testing.T) {
			t.Parallel()
			b := newBundle(t, setup{Partitions: 2, NoTopics: true})
			f, env := b.undecided(t, false)
			raw := b.raw[0]
			f.kill(t)
			b.vacate(t)
			b.command(t, env, "topics", "ensure", raw, "--scope", "gamma")
			b.takeOutputs(t, b.clean[0], 0)
			f = b.launch(t, 0, env...)
			f.awaitHeld(t, raw+"/0", "outputs_gone")
			b.awaitSQL(t, `select held = 'outputs_gone' and held_claim = claim from dedup_position where partition = 0`)

			b.act(t, 0, "cannot tell whether records 0..1 have outputs", env, "repair", "--dry-run")
			b.act(t, 1, "use --assume committed", env, "repair", raw+"/0")
			require.Empty(t, b.acts(t))
			b.act(t, 1, "past the log end", env, "repair", raw+"/0", "--assume", "committed", "--resume-at", "3")
			b.act(t, 2, "needs one partition", env, "repair", raw, "--assume", "committed", "--resume-at", "1")
			repair := strings.Fields("repair " + raw + "/0 --assume " + word)
			b.asOwner(t, `update dedup_position set held_claim = gen_random_uuid() where partition = 0`) // as during the filter's next check
			b.act(t, 0, "count", env, repair...)
			b.act(t, 0, "already done", env, repair...)
			require.Equal(t, "maria repair "+raw+"/0 "+reason, b.acts(t))
			f.awaitReady(t)
			b.produce(t, in0(order("acme:edifact", "1", 5)))
			b.awaitOutputAt(t, 0, 2, "SEEN")
			require.Equal(t, c.first, b.of(t, 0, 0))
			require.Len(t, b.committedIn(t, b.duplicates+".gamma"), c.second)
			f.term(t)
			require.Zero(t, b.sumOf(t, `select count(*) from dedup_gap`))
		})
	}
}

package verdicts

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/docalias"
	"dedupledger/ledger"
)

// TestImportedCases imports the first records of each case. The others must keep their results.
//
//suite:full
func TestImportedCases(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("cases/*")
	require.NoError(t, err)
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		cases, err := parseCases(string(text))
		require.NoError(t, err)
		for _, c := range cases {
			if t.Run(c.title, c.checkImported); !c.hub {
				t.Run("hub: "+c.title, c.underPreset().checkImported)
			}
		}
	}
}

func (c *verdictCase) checkImported(t *testing.T) {
	c = c.untilReleased()
	var want []ledger.Imported
	for last, s := range c.sends {
		r, n := newRun(t, c, postgres), last+1
		if reg := &r.regs[last]; reg.Observe || reg.RecordClock || len(reg.Keys) == 0 {
			return
		}
		// An archived file was processed, whatever its transport ID was.
		file := docalias.IsFile(r.regs[last].Keys[0].Key)
		hasNeighbor := ledger.IsNeighborReason(strings.TrimPrefix(c.verdicts()[last], "DRIFT ")) // and so was such a document
		switch verdict := c.verdicts()[last]; {
		case strings.HasPrefix(verdict, "NEW"), hasNeighbor, file && verdict == "DRIFT drift.other_document":
			want = append(want, ledger.Entered)
		case verdict == "DRIFT correction":
			want = append(want, ledger.EnteredVersion)
		case strings.HasPrefix(verdict, "SEEN"), verdict == "DRIFT drift.repeated", verdict == "DRIFT drift.equal_file":
			want = append(want, ledger.Known)
		default:
			want = append(want, ledger.KnownOtherHash)
		}
		regs, began := slices.Clone(r.regs[:n]), time.Now().Add(-time.Minute)
		for i := range regs {
			regs[i].Origin = ledger.Origin{Ingress: ledger.IngressImport, Client: "old/", Attempt: fmt.Sprint(i), Offset: int64(i)}
			regs[i].RecordTime = began.Add(time.Duration(i/2) * time.Second)
		}
		bring := func(size int, dryRun bool) (got []ledger.Imported) {
			for chunk := range slices.Chunk(regs, size) {
				results, err := postgres.ImportDocuments(t.Context(), chunk, dryRun)
				require.NoError(t, err)
				for _, res := range results {
					got = append(got, res.Outcome)
				}
			}
			return got
		}
		require.Equal(t, want, bring(n, true), "dry run to %s", s.text)
		require.Equal(t, want, bring(1+n%2*n, false), s.text)
		require.Subset(t, []ledger.Imported{ledger.Known, ledger.KnownOtherHash}, bring(n, false), "repeated to %s", s.text)
		if want[last] == ledger.KnownOtherHash || hasNeighbor || file && strings.Contains(s.want, opensReview) { // later results depend on its review item
			return
		}
		got := r.register(n, len(c.sends)).verdicts()
		if late := slices.Index(c.verdicts(), "DRIFT drift.late"); late > last && s.record.Partition != c.sends[late].record.Partition {
			require.Equal(t, "DRIFT correction", got[late], "a file's time does not show what it has overtaken")
			return
		}
		require.Equal(t, c.verdicts()[n:], got[n:], "after %s", s.text)
	}
}

// A tenant goes back to its old route, which processes a change, and then goes live again.
func TestAnImportAddsALaterVersionToALiveDocument(t *testing.T) {
	t.Parallel()
	cases, err := parseCases(`case
		preset hub
		send order.edi                                   -> NEW
		send order.edi control=2 quantity=10 function=5  -> DRIFT drift.repeated
		send order.edi control=3                         -> DRIFT drift.reverted`)
	require.NoError(t, err)
	r := newRun(t, &cases[0], postgres)
	change := r.regs[1]
	change.Origin = ledger.Origin{Ingress: ledger.IngressImport, Client: "old/", Attempt: "change.edi"}
	importAt := func(at time.Time) ledger.Imported {
		change.RecordTime = at
		results, err := postgres.ImportDocuments(t.Context(), []ledger.Registration{change}, false)
		require.NoError(t, err)
		return results[0].Outcome
	}

	r.regs = r.regs[:1]
	delivered := r.register(0, 1).results[0].Entry.FirstSeenAt
	require.Equal(t, ledger.KnownOtherHash, importAt(delivered.Add(-time.Hour)), "an earlier file is only listed")
	require.Equal(t, ledger.EnteredVersion, importAt(delivered.Add(time.Microsecond)))
	require.Equal(t, ledger.Known, importAt(delivered.Add(time.Microsecond)))

	r.regs = r.regs[:3]
	require.Equal(t, cases[0].verdicts(), r.register(1, 1).verdicts())
}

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

	"dedupledger/internal/docalias"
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
		switch verdict := c.verdicts()[last]; {
		case strings.HasPrefix(verdict, "NEW"), file && verdict == "DRIFT drift.other_document":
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
			regs[i].Origin = ledger.Origin{Gate: ledger.IngressImport, Client: "old/", Attempt: fmt.Sprint(i), Offset: int64(i)}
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
		if want[last] == ledger.KnownOtherHash || file && strings.Contains(s.want, opensReview) { // later results depend on its review item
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

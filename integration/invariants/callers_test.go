package invariants

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// TestOneFirst is the checker's own control: it passes what is lawful, and finds
// each thing that is not.
func TestOneFirst(t *testing.T) {
	t.Parallel()
	told := func(attempt, status string) Told { return Told{"t:f", "k", attempt, status} }
	clean := func(offset int64, attempt string) Emitted {
		return Emitted{"t:f", "k", Place{"clean", 0, offset}, attempt}
	}
	for name, c := range map[string]struct {
		told   []Told
		cleans []Emitted
		want   string
	}{
		"one caller":              {told: []Told{told("a/1", "NEW"), told("a/2", "SEEN"), told("a/1", "NEW")}},
		"taken over":              {told: []Told{told("a/1", "NEW")}, cleans: []Emitted{clean(1, "a/1")}},
		"by Kafka alone":          {told: []Told{told("a/1", "SEEN")}, cleans: []Emitted{clean(1, "")}},
		"by its own record":       {told: []Told{told("a/1", "SEEN")}, cleans: []Emitted{clean(1, "a/2")}},
		"two callers":             {told: []Told{told("a/1", "NEW"), told("b/1", "NEW")}, want: "law 2: t:f k was accepted by [a/1 b/1]"},
		"a caller and a record":   {told: []Told{told("a/1", "NEW")}, cleans: []Emitted{clean(1, "")}, want: "law 2: t:f k was accepted by [a/1 clean/0/1]"},
		"another attempt's":       {told: []Told{told("a/1", "NEW"), told("a/2", "SEEN")}, cleans: []Emitted{clean(1, "a/2")}, want: "law 2: "},
		"taken over twice":        {told: []Told{told("a/1", "NEW")}, cleans: []Emitted{clean(1, "a/1"), clean(2, "a/1")}, want: "law 2: a/1 for t:f k was taken over by clean/0/1 and clean/0/2"},
		"nobody":                  {told: []Told{told("a/1", "SEEN")}, want: "law 3: t:f k was accepted by nobody"},
		"an answer that changed":  {told: []Told{told("a/1", "NEW"), told("a/1", "SEEN")}, want: "law 3: attempt a/1 for t:f k was told NEW and SEEN"},
		"two records without any": {cleans: []Emitted{clean(1, ""), clean(2, "")}, want: "law 2: "},
	} {
		faults := OneFirst(c.told, c.cleans)
		if c.want == "" {
			require.Empty(t, faults, name)
			continue
		}
		require.Len(t, faults, 1, name)
		require.ErrorContains(t, faults[0], c.want, name)
	}
}

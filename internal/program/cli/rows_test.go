package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCellsOfEveryKindOfField(t *testing.T) {
	t.Parallel()
	const row = `{"scope": "acme:as2", "n": 7, "ok": true, "none": null, "list": [1, 2], "in": {"text": "a\"b", "in": {"n": 1}}}`
	const columns = "tenant n ok none missing list in.text in.in.n in.in n.n missing.n"
	var out strings.Builder
	p := &program{stdout: &out, output: outputCSV}

	require.NoError(t, p.printAnswer(nil, nil, columns, json.RawMessage(row)))
	_, cells, _ := strings.Cut(out.String(), "\n")
	require.Equal(t, `acme,7,true,,,"[1,2]","a""b",1,"{""n"":1}",,`+"\n", cells)
}

// It is not parallel, because it counts the allocations of the process.
func TestARowIsParsedOnceForAllColumns(t *testing.T) {
	fields := map[string]int{}
	var columns []string
	for i := range 40 {
		fields[fmt.Sprint("n", i)] = i
		columns = append(columns, fmt.Sprint("counts.n", i))
	}
	p := &program{stdout: io.Discard, output: outputCSV}
	allocations := func(columns []string) float64 {
		return testing.AllocsPerRun(5, func() {
			require.NoError(t, p.printAnswer(nil, nil, strings.Join(columns, " "), map[string]any{"counts": fields}))
		})
	}

	require.Less(t, allocations(columns), 3*allocations(columns[:1]))
}

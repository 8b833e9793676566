//go:build tools

package cli

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"math/rand/v2"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestConsoleAndCommandsWriteTheSameCSVCells(t *testing.T) {
	t.Parallel()
	texts := []string{"Nordwind;=7*191;", "-5", "Mü;a-b"}
	alphabet, random := []rune(";;  \"\"=+-@',a\\ü😀\x00\a\b\t\n\v\f\r\x1b\x7f\u009b\u00a0\u202e\ufeff\U000e0041"), rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		text := make([]rune, 1+random.IntN(5))
		for i := range text {
			text[i] = alphabet[random.IntN(len(alphabet))]
		}
		texts = append(texts, string(text))
	}
	input, err := json.Marshal([][]string{texts})
	require.NoError(t, err)
	node := exec.CommandContext(t.Context(), "node", "--input-type=module", "--eval", `
		import { readFileSync } from "node:fs";
		import { csv } from "../../feature/api/console/web/format.js";
		process.stdout.write(csv(JSON.parse(readFileSync(0, "utf8"))));`)
	node.Stdin = bytes.NewReader(input)
	output, err := node.CombinedOutput()
	require.NoError(t, err, string(output))
	cells, err := csv.NewReader(bytes.NewReader(output)).Read()
	require.NoError(t, err)
	require.Equal(t, "Nordwind;'=7*191;", cells[0])
	for i, text := range texts {
		require.Equal(t, noFormula(text), cells[i], "%q", text)
	}
}

package cli

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUsersTextCannotControlTheTerminal(t *testing.T) {
	t.Parallel()
	s, c := startAPI(t)
	const text = "Müller\u009b2J\u202efdp.exe"
	s.answer = `{"items":[{"words":"` + text + `","place":"raw/0/1","what":"` + text + `"}],"complete":true}`
	for _, command := range []string{"explain acme:as2 k", "dismiss raw/0/1 --reason x"} {
		for _, format := range []string{"table", "json", "jsonl", "csv"} {
			o := c.run(t, append(strings.Fields(command), "-o", format)...)
			require.Contains(t, o.stdout, `Müller\u009b2J\u202efdp.exe`, "%s as %s", command, format)
		}
	}
	var row sentence
	require.NoError(t, json.Unmarshal([]byte(c.run(t, "explain", "acme:as2", "k", "-o", "jsonl").stdout), &row))
	require.Equal(t, text, row.Words)

	s.answer = `{"items":[{"words":"a\u001b[2J\nforged"}],"complete":true}`
	require.Contains(t, c.run(t, "explain", "acme:as2", "k").stdout, `a\x1b[2J\nforged`)
	s.status, s.answer = http.StatusNotFound, `{"code":"not_found","status":404,"detail":"`+text+`"}`
	require.Contains(t, c.run(t, "explain", "acme:as2", "k").stderr, `\u202e`)
}

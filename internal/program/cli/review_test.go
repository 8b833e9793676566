package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestReviewUsage(t *testing.T) {
	t.Parallel()
	s, c := startAPI(t)
	for args, want := range map[string]string{
		"dismiss raw/0/1 --tenant acme --reason x": "either places or a filter",
		"dismiss --tenant acme":                    "--reason is required",
		"dismiss --tenant= --flow f --reason x":    "--tenant is empty",
		"review --kind seen":                       "must be drift or invalid",
		"review --by flow":                         "must be partner or reason",
		"report --sort loops":                      "needs --by partner",
		"replay --list --id x":                     "--list takes no selection",
		"replay --id x --tenant acme --reason x":   "--topic is missing",
	} {
		o := c.run(t, strings.Fields(args)...)
		require.Equal(t, exitUsage, o.code, args)
		require.Contains(t, o.stderr, want, args)
	}
	require.Nil(t, s.asked)
}

func TestShellSuggestsNames(t *testing.T) {
	t.Parallel()
	s, c := startAPI(t)
	s.answer = `{"scopes":["acme:as2","acme:sftp","beta:as2"],"topics":["raw-ingest.as2"]}`
	for args, want := range map[string]string{"review --tenant": "acme\nbeta\n:", "report --flow": "as2\nsftp\n:", "replay --topic": "raw-ingest.as2\n:"} {
		require.Contains(t, c.run(t, append(strings.Fields("__complete "+args), "")...).stdout, want, args)
	}
}

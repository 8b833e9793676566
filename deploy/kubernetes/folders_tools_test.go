//go:build tools

package kubernetes

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAWatcherChangesNoOtherObject(t *testing.T) {
	t.Parallel()
	const folders = `--set-json=folders=[{"name":"acme","claim":"acme-files","scope":"acme:{1}","topic":"raw-ingest.as2",` +
		`"sender":"{2}","args":["--exclude","*.md[5]"],"securityContext":{"runAsNonRoot":true,"runAsUser":1000}}]`
	text := output(t, template(t, everything, folders))
	for object := range strings.SplitSeq(output(t, template(t, everything)), "\n---\n") {
		require.Contains(t, text, strings.TrimSpace(object))
	}
	require.Contains(t, text, `claimName: "acme-files"`)

	p := decodeText(t, text).pod("dedup-folder-acme")
	args := p.main().Args
	require.Subset(t, args, []string{"acme:{1}", "--sender", "{2}", "*.md[5]"})
	out, err := help(t, args)
	require.NoError(t, err, out)
	require.Equal(t, 1000, p.Spec.SecurityContext.RunAsUser)

	cfg, err := p.load(t)
	require.NoError(t, err)
	password, _ := cfg.Postgres.Password.Reveal()
	require.Equal(t, "app/password", password)

	for cause, wrong := range map[string]string{"needs a claim": `{"name":"a"}`, "unknown setting arg": `{"name":"a","arg":[]}`} {
		out, err := template(t, everything, "--set-json=folders=["+wrong+"]").CombinedOutput()
		require.Error(t, err)
		require.Contains(t, string(out), cause)
	}
}

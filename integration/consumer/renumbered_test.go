package consumer

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

//suite:full
func TestAnImportNamesTheFilesThatACorrectedNumberLeavesUnprotected(t *testing.T) {
	t.Parallel()
	const declared = "{name: bill, members: invoiceNo, class: money, issuer: /from, number: /%s}"
	export := func(invoice, id int) string {
		return fmt.Sprintf(`{"invoiceNo": "R-%d", "exportId": "E-%d", "from": "TARN", "sum": %[1]d}`, invoice, id)
	}
	dir := t.TempDir()
	save := func(name, file string) {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(file), 0o600))
	}

	h := newTypesHub(t, "all", fmt.Sprintf(declared, "exportId"))
	h.expect("clean", export(1, 1001))
	h.declare(fmt.Sprintf(declared, "invoiceNo"))
	h.expect("clean", export(2, 1002))
	save("before.json", export(1, 1001))
	save("after.json", export(2, 1002))
	save("elsewhere.json", export(3, 1003))

	for _, dryRun := range []string{"--dry-run=true", "--dry-run=false"} {
		command := h.program.Cmd(t.Context(), "import", "--documents", dir, "--scope", "acme:sftp", dryRun)
		said, _ := command.CombinedOutput()
		require.Equal(t, 1, command.ProcessState.ExitCode(), "%s", said)
		require.Regexp(t, `Not protected\n.*before.json\n\n`, string(said))
		require.Regexp(t, `(?s)imported +1 .*known +1 .*unprotected +1 `, string(said))
	}
	h.expect("held|review", export(3, 2003))

	t.Log("the hub learns the right number from the copy that passes")
	h.expect("clean", export(1, 2001))
	require.Regexp(t, `known +3 `, h.command("import", "--documents", dir, "--scope", "acme:sftp"))
}

package consumer

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

//suite:full
func TestAnActionFailsForAMistypedTenantOrKey(t *testing.T) {
	t.Parallel()
	h := newTypesHub(t, "all", billType)
	first := h.deliver(jsonBill(1, 100, 1), "m1")
	h.expect("review", jsonBill(1, 101, 1))
	run := func(command string) error {
		_, err := h.program.Command(t.Context(), append(strings.Fields(command), "--reason", "test", "--server", h.filter.URL)...)
		return err
	}

	release, otherKey := "release --reason-code "+h.last["dedup-reason"], first["dedup-key"]+"0"
	for _, command := range []string{
		release + " --tenant acmee",
		release + " --tenant acme --flow sftpp",
		release + " --key " + otherKey,
		"dismiss --tenant acmee",
		"dismiss --key " + otherKey,
		"redrive --reason-code key.not_found --tenant acmee",
		"reopen acmee:as2 " + first["dedup-key"],
		"reopen acme:as2 " + otherKey,
	} {
		var exit *exec.ExitError
		require.ErrorAs(t, run(command), &exit, command)
		require.Equal(t, 1, exit.ExitCode(), command)
	}
	require.Equal(t, 1, h.countRows("dedup_sighting where state = 'open'"))

	require.NoError(t, run("release --reason-code drift.rejected --tenant acme"), "a script may find nothing to send")
}

//suite:full
func TestDoctorCountsNoWaitingFilesWithoutTheLedger(t *testing.T) {
	t.Parallel()
	h := initStagedHub(t)
	h.passes(t, h.file(t))
	require.Contains(t, h.run(t, "doctor"), "no file is waiting")

	h.Program = h.With("DEDUP_POSTGRES_URL=" + strings.Replace(h.database, string(h.id), "missing", 1))
	said := h.fails(t, "doctor")
	require.Regexp(t, `split +not checked`, said)
	require.NotRegexp(t, h.intake+`: \d+ offset`, said)
}

//go:build tools && releases

package consumer

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/released"
)

func TestAHubOf070TakesUnknownFilesOnlyWhenItAsks(t *testing.T) {
	t.Parallel()
	const isNew, seen, changed, dead = "NEW ", "SEEN ", "DRIFT ", "INVALID key.not_found"
	tradacoms := func(flow string, control, number int) transmission {
		const text = "STX=ANA:1+501:A+502:B+261102:093000+%d++INVFIL'MHD=1+INVOIC:9'IRF=%d+261102'MTR=3'END=1'"
		return transmission{flow, 9, fmt.Sprintf(text, control, number)}
	}
	first, grown, upload := transmission{"as2", 1, "item;3"}, transmission{"as2", 1, "item;30"}, transmission{"sftp", 1, "item;4"}

	old, err := released.V070.Program(t.Context())
	require.NoError(t, err)
	h := &lifeHub{t: t}
	h.install(old)
	h.start()
	require.Equal(t, []string{isNew, dead, isNew}, h.outcomes(first, upload, tradacoms("as2", 1, 1)))
	require.NoError(t, h.filter.Terminate(t.Context()))

	h.upgrade()
	h.start()
	said := h.command("config", "activate", "--reason", "version 6")
	require.Contains(t, said, "set formats: all")
	require.Contains(t, said, "dedup import")
	require.Equal(t, []string{seen, dead, seen}, h.outcomes(first, upload, tradacoms("as2", 1, 1)))
	require.Equal(t, []string{"DRIFT hash.body/1", isNew, "SEEN alias"},
		h.outcomes(tradacoms("as2", 1, 2), tradacoms("as2", 2, 3), tradacoms("sftp", 2, 3)))

	t.Log("the running filter follows the setting")
	_, err = h.program.With("DEDUP_FORMATS=all").Command(t.Context(), "config", "activate", "--reason", "all formats")
	require.NoError(t, err)
	require.Equal(t, []string{seen, changed, isNew, seen}, h.outcomes(first, grown, upload, upload))
	require.Contains(t, h.command("config", "activate", "--reason", "nothing"), "are the active ones")
}

// Release 0.7.0 knew a payment file only by its Message-ID, so its resend under a new one gets another row.
func TestARejectedPaymentOf070ArrivesOnceMore(t *testing.T) {
	t.Parallel()
	sample, err := os.ReadFile("../../internal/keys/rules/testdata/types/pain.001.xml")
	require.NoError(t, err)
	first := transmission{"as2", 1, string(sample)}
	regenerated := transmission{"as2", 2, strings.ReplaceAll(first.contents, "09:30", "10:30")}

	old, err := released.V070.Program(t.Context())
	require.NoError(t, err)
	h := &lifeHub{t: t}
	h.install(old)
	h.start()
	require.Equal(t, []string{"NEW "}, h.outcomes(first))
	require.NoError(t, h.filter.Terminate(t.Context()))

	h.upgrade()
	h.activate()
	h.start()
	require.NoError(t, h.filter.Ready(t.Context()))
	h.command("reject", rawAddress(h.sent[0]), "--reason", "no funds", "--server", h.filter.URL)

	require.Equal(t, []string{"NEW "}, h.outcomes(regenerated))
	require.Equal(t, []string{"SEEN "}, h.outcomes(first))
	_, err = h.program.Command(t.Context(), "release", rawAddress(h.sent[0]), "--reason", "funds", "--server", h.filter.URL)
	require.ErrorContains(t, err, "--again")
}

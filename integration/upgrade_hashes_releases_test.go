//go:build tools && releases

package integration

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/released"
)

// Release 0.3.0 left application references and wrong counts out of the hash that is still named body/1.
func TestUpgradeDoublesNoRestampedResend(t *testing.T) {
	t.Parallel()
	o := operateRelease(t, released.V030, setup{Partitions: 1, Flows: `- {match: "acme:edi", extractors: [edifact], hash: body, on_drift: pass}`})
	invoice := func(control, hour, amount int) message {
		return message{Key: "acme:edi", Value: fmt.Appendf(nil,
			"UNB+UNOC:3+ALPHA+HUB+261201:%02d00+%d++INVOIC'UNH+1+INVOIC:D:96A:UN'BGM+380+%[2]d'MOA+86:%d'UNT+4+1'UNZ+1+%[2]d'", hour, control, amount)}
	}
	counted := func(segments int) message {
		return message{Key: "acme:edi", Value: fmt.Appendf(nil, "UNB+UNOC:3+ALPHA+HUB+261201:0800+9'UNH+1+INVOIC:D:96A:UN'BGM+380+9'UNT+%d+1'UNZ+1+9'", segments)}
	}
	o.f = o.startReleased(t, released.V030, 0)
	o.feed(t, invoice(1, 8, 10), invoice(2, 8, 10), invoice(2, 8, 20), counted(8), invoice(3, 8, 10))
	o.f.term(t)

	o.upgrade(t)
	o.f = o.start(t, 0)
	at := o.feed(t, invoice(1, 9, 10), invoice(2, 9, 10), invoice(2, 9, 20), invoice(3, 9, 10), invoice(3, 9, 30))
	repair := o.feed(t, counted(3))[0]
	require.Len(t, o.committed(t, o.clean[0]), 5, "no resend is a correction")
	o.expireRaw(t, 1)
	o.deleteRecords(t, o.clean[0], 0, 1)

	require.NotContains(t, o.printed(t, "review", "--by", "reason")+o.printed(t, "review"), "different content")
	const changeBack = ".*another version has followed" // the amount 10, after the correction to 20
	for i, advice := range []string{"Ask the receiver", changeBack, "Dismiss it", "Dismiss it", "Release a correction"} {
		require.Regexp(t, "^"+advice, o.adviceOn(t, at[i]).Advice)
	}
	results := o.releaseAll(t, false, at...)
	for i, why := range []string{"may have", "as a NEW record", "as a correction", "as a NEW record"} {
		requireNeedsAgain(t, &results[i], why)
	}
	require.Nil(t, results[4].Problem, "a changed amount")
	require.ElementsMatch(t, []string{at[0].String(), at[1].String()}, o.openItems(t))
	o.refused(t, "--again", "release", at[1].String())
	o.resent(t, "release", repair.String()) // SEEN by the stored hash, but the consumer lacks it
	require.Len(t, o.committed(t, o.clean[0]), 6)
}

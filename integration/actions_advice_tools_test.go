//go:build tools

package integration

import (
	"fmt"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

// mixedQueue leaves 50 open items. It also returns the amounts that the consumer must get for each invoice.
func mixedQueue() (all []message, want map[string]string) {
	want = map[string]string{}
	genuine := func(control int, number string, amount int) {
		all, want[number] = append(all, bill(control, number, amount, usualAccount)), want[number]+fmt.Sprint(" ", amount)
	}
	for i := 1; i <= 40; i++ {
		genuine(i, fmt.Sprint("RE-", 1000+i), 100)
	}
	for i := 1; i <= 3; i++ { // a forgery, a correction, and a truncated file with its repair
		all = append(all, bill(100+i, fmt.Sprint("RE-", 1000+i), 100, otherAccount))
		genuine(110+i, fmt.Sprint("RE-", 1010+i), 90)
		all = append(all, cutBill(120+i, fmt.Sprint("RE-", 1120+i)))
		genuine(120+i, fmt.Sprint("RE-", 1120+i), 100)
	}
	for i := 1; i <= 37; i++ { // the partner has reset its counter
		genuine(i, fmt.Sprint("RE-", 2000+i), 200)
	}
	genuine(38, "<img src=x onerror=alert(1)>", 200)
	return append(all, bill(39, "RE-2001", 200, usualAccount), bill(40, "RE-2666", 200, otherAccount), cutBill(130, "RE-1130")), want
}

// TestClerkFollowsTheAdvice runs browser/advice.test.js, which decides only by what the pages say.
func TestClerkFollowsTheAdvice(t *testing.T) {
	t.Parallel()
	o := startBilling(t)
	traffic, want := mixedQueue()
	at := o.feed(t, traffic...)
	o.awaitSQL(t, commitsSaved)

	browse(t, "advice.test.js", map[string]string{"server": o.f.url})

	require.Equal(t, []string{at[len(at)-1].String()}, o.openItems(t), "the clerk has asked for a resend")
	o.feed(t, bill(130, "RE-1130", 100, usualAccount))
	want["RE-1130"] = " 100"
	got, fields := map[string]string{}, regexp.MustCompile(`BGM\+380\+([^+]*).*MOA\+86:(\d+)`)
	for _, r := range o.committed(t, o.clean[0]) {
		m := fields.FindStringSubmatch(string(r.Value))
		got[m[1]] += " " + m[2]
	}
	require.Equal(t, want, got)
}

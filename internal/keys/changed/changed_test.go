package changed

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// retried returns a pair in which each %d is 1 in the first copy and 2 in the second.
func retried(format string) Pair {
	return Pair{
		Scope: "acme:orders",
		First: []byte(strings.ReplaceAll(format, "%d", "1")),
		Copy:  []byte(strings.ReplaceAll(format, "%d", "2")),
	}
}

func TestOnlyTheFieldsOfRetriesAreIgnored(t *testing.T) {
	t.Parallel()
	const at = "2026-01-05T09:00:0%dZ"
	const soap = `<s:Envelope xmlns:s="http://schemas.xmlsoap.org/soap/envelope/"><s:Header>` +
		`<MessageID xmlns="http://www.w3.org/2005/08/addressing">%d</MessageID></s:Header><s:Body>`
	for format, want := range map[string]string{
		`{"tries":%d,"legs":[{"to":"Oslo","checkedAt":"` + at + `"}]}`: "/legs/*/checkedAt /tries",
		`[{"id":7,"meta":{"retryCount":%d}}]`:                          "/*/meta/retryCount",
		`{"attempt":{"id":"a%d","number":%d}}`:                         "/attempt/id /attempt/number",
		`{"delivery_id":"d%d","a/b":{"ts":170000000000%d}}`:            "/a~1b/ts /delivery_id",

		`<o:Order xmlns:o="urn:o" sent="` + at + `"><o:Leg><o:Try>%d</o:Try></o:Leg><o:Leg/></o:Order>`: "/Order/@sent /Order/Leg/Try",
		soap + `<Order><No>7</No><Attempt>%d</Attempt></Order></s:Body></s:Envelope>`:                   "/Order/Attempt",
		`<?xml version="1.0" encoding="ISO-8859-1"?><O><To>K` + "\xf6" + `ln</To><Try>%d</Try></O>`:     "/O/Try",

		`{"step":%d}`:                         "",
		`{"step":%d,"at":"` + at + `"}`:       "",
		`{"dueAt":"` + at + `"}`:              "",
		`{"day":"2026-01-0%d"}`:               "",
		`{"account":170000000%d}`:             "",
		`{"failedLoginAttempts":%d}`:          "",
		`{"note":"call at 09:00:0%d please"}`: "",
		`<Attempt>%d</Attempt>`:               "", // a root is never left out
		`sent at 09:00:0%d`:                   "",
	} {
		a := Advise([]Pair{retried(format)})
		require.Equal(t, want, strings.Join(a.Ignore, " "), format)
		require.Equal(t, want != "", a.Left == 0, format)
		require.Equal(t, want != "", strings.Contains(a.String(), "hash_ignore"), format)
		require.Equal(t, want == "", strings.Contains(a.String(), "entity"), format)
		require.NotContains(t, a.String(), "MessageID")
	}
}

func TestNoRuleIsOfferedForValuesThatAreComparedByBytes(t *testing.T) {
	t.Parallel()
	a := Advise([]Pair{retried(`{"level":NaN,"tries":%d}`)})
	require.Empty(t, a.Rules)
	require.Equal(t, 1, a.Left)
	require.Contains(t, a.Finding, "/tries")
}

func TestRealChangesAmongRetriesAreCounted(t *testing.T) {
	t.Parallel()
	const format = `{"tries":%%d,"total":%s,"handover":"2026-01-05T09:00:0%sZ"}`
	pairs := []Pair{retried(fmt.Sprintf(format, "%d", "0")), retried(fmt.Sprintf(format, "5", "%d")), retried(`{"equal":1}`)}
	for range 3 {
		pairs = append(pairs, retried(fmt.Sprintf(format, "5", "0")))
	}

	a := Advise(pairs)
	require.Equal(t, []Field{{"/tries", 5, true}, {"/handover", 1, false}, {"/total", 1, false}}, a.Fields)
	require.Equal(t, []string{`{match: "acme:orders", hash_ignore: [/tries]}`}, a.Rules)
	require.Regexp(t, `/tries \(5\).*2 of the 5 .*not ignore /handover and /total`, a.String())
	require.Empty(t, Advise(nil).String())
}

func TestARuleKeepsWhatItsScopeIgnores(t *testing.T) {
	t.Parallel()
	var pairs []Pair
	for _, scope := range []string{"a:orders", "b:orders", "a:refunds"} {
		p := retried(`{"tries":%d}`)
		p.Scope = scope
		pairs = append(pairs, p)
	}
	own := retried(`{"tries":%d,"via":[{"host, port":%d}]}`)
	own.Ignored = []string{"/via/*/host, port"}

	a := Advise(append(pairs, own))
	require.Equal(t, []Field{{"/tries", 4, true}}, a.Fields)
	require.Equal(t, []string{
		`{match: "a:refunds", hash_ignore: [/tries]}`,
		`{match: "acme:orders", hash_ignore: ["/via/*/host, port", /tries]}`,
		`{match: "*:orders", hash_ignore: [/tries]}`,
	}, a.Rules)
}

func TestNamesAreSafeForATerminal(t *testing.T) {
	t.Parallel()
	a := Advise([]Pair{retried(`{"\u001b[2J\n":{"tries":%d},"*":{"tries":%d}}`)})
	require.Regexp(t, `^[ -~]+$`, a.String())
	require.Empty(t, a.Rules)
}

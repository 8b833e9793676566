package rollout

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

func invoiceFrom(partner string) string {
	return "UNB+UNOC:3+" + partner + "+HUB+261102:0930+7'UNH+1+INVOIC:D:96A:UN'BGM+380+R-1+9'DTM+137:20261102:102'UNT+4+1'UNZ+1+7'"
}

// rowsOf returns a record's row, and then one for each replaced set that the filter tries.
func rowsOf(set *rules.Set, tenant, value string) []string {
	scope, keyer := topics.Scope{Tenant: tenant, Flow: "sftp"}, rules.NewKeyer(set)
	keyed := keyer.Key(scope, []byte(value), nil)
	rows, matched := []string{keyed.Key.Scope + " " + keyed.Key.Key}, keyed.KeyGlobs

	for _, earlier := range keyer.EarlierRulesOf(scope.String()) {
		if earlier.Concern(matched) {
			keyed = earlier.Keyer.Key(scope, []byte(value), nil)
			rows = append(rows, keyed.Key.Scope+" "+keyed.Key.Key)
			matched = append(matched, keyed.KeyGlobs...)
		}
	}
	return rows
}

// onboard gives each of some tenants a type. Then, by turns, a partner and a tenant get a rule.
func onboard(t *testing.T, tenants int) (l *memory, first, last string) {
	t.Helper()
	var types, flows, used []string
	for i := range tenants {
		types = append(types, fmt.Sprintf("{name: bill%d, match: 't%[1]d:*', members: bill, class: money, number: /bill}", i))
		used = append(used, fmt.Sprintf("t%d:_documents", i))
	}
	first = withTypes(types...)
	l = ledgerOf(t, first)
	l.used = used

	for i := range tenants {
		for _, rule := range []string{"{match: '*:*', key: 'edifact:P%d/*', document_classes: [INVOIC=state]}", "{match: 't%d:*', invoice_date: none}"} {
			flows = slices.Insert(flows, len(flows)/2, fmt.Sprintf(rule, i))
			last = first + "\nflows: [" + strings.Join(flows, ", ") + "]"

			before := len(l.active.Text)
			l.mustActivate(t, last)
			require.Less(t, len(l.active.Text)-before, 1000, "the stored rules grow by the change alone")
		}
	}
	return l, first, last
}

func TestARuleCostsOnlyThoseWhomItConcerns(t *testing.T) {
	t.Parallel()
	l, first, _ := onboard(t, 2*maxReplaced)
	p := l.process(t, first)
	require.True(t, p.filters(t))

	require.Len(t, rowsOf(p.set, "other", invoiceFrom("OTHER")), 1)
	require.Len(t, rowsOf(p.set, "t3", invoiceFrom("OTHER")), 2)
	require.Len(t, rowsOf(p.set, "t3", invoiceFrom("P5")), 3)

	_, before, _ := configured(t, first)
	rows := rowsOf(p.set, "other", invoiceFrom("P0"))
	require.NotEqual(t, rows[0], rows[1])
	require.Equal(t, rowsOf(before, "other", invoiceFrom("P0")), rows[1:])
}

func TestAMovedTenantKeepsItsPartnersHistory(t *testing.T) {
	t.Parallel()
	from, _, config := onboard(t, 3)
	exported := readable(&from.active).OfTenant("t1", from.now)
	encoded, err := new(KeyRules).with(exported)
	require.NoError(t, err)
	require.NotRegexp(t, `t[02]:|"file"|"earlier"`, string(encoded.text))

	to, p := running(t, config)
	guard := ImportGuard{Store: to, Rules: p.Rules}
	require.NoError(t, guard.AdmitTenant(t.Context(), to, "t1", readable(new(encoded.rules())), "test"))
	require.NoError(t, p.Check(t.Context()))

	there := from.process(t, config)
	require.True(t, there.filters(t))
	require.Equal(t, rowsOf(there.set, "t1", invoiceFrom("P0")), rowsOf(p.set, "t1", invoiceFrom("P0")))
	require.Len(t, rowsOf(p.set, "t2", invoiceFrom("P0")), 1)
}

func TestOnePartnersHistoryIsBounded(t *testing.T) {
	t.Parallel()
	inSpace := func(n int) string {
		return hubWith(fmt.Sprintf("{match: '*:*', key: 'edifact:P/*', namespace: n%d}", n))
	}
	l, _ := running(t, hubWith())
	for i := range maxReplaced {
		l.mustActivate(t, inSpace(i))
	}
	_, err := l.activate(t, inSpace(maxReplaced), false)
	require.ErrorContains(t, err, "edifact:P/* can be NEW")
}

// Rules are added, removed and moved, and a type is edited. Each configuration alone says which rows it makes.
func TestEveryEarlierRowIsLookedUp(t *testing.T) {
	t.Parallel()
	choices := []string{
		"{match: '*:*', key: 'edifact:P/*', document_classes: [INVOIC=state]}",
		"{match: '*:*', key: 'edifact:{P,Q}/*', document_classes: [INVOIC=once]}",
		"{match: 'a:*', key: 'edifact:Q/*', namespace: q}",
		"{match: '*:*', key: '*/HUB/*', with_date: true}",
		"{match: '*:*', key: 'document:P/*', document_classes: [bill=once]}",
		"{match: 'b:*', key: 'document:Q/*', document_classes: [bill=state]}",
		"{match: 'a:*', namespace: n}",
		"{match: 'b:*', document_classes: [INVOIC=versions]}",
		"{match: 'b:*', aliases: []}",
	}
	values := []string{invoiceFrom("P"), invoiceFrom("Q"), `{"bill": 1, "from": "P", "by": "Q"}`}

	for seed := range uint64(15) {
		random := rand.New(rand.NewPCG(seed, 1))
		flows, issuer := []string{}, "from"
		config := func() string {
			return hubWith(flows...) + "\ndocument_types: [{name: bill, members: bill, class: money, number: /bill, issuer: /" + issuer + "}]"
		}
		l, p := running(t, config())
		l.restored = true // every scope may have keys

		var earlier []*rules.Set
		for range maxReplaced {
			_, set, _ := configured(t, config())
			earlier = append(earlier, set)

			flows = slices.DeleteFunc(flows, func(string) bool { return random.IntN(5) == 0 })
			flows = slices.Insert(flows, random.IntN(len(flows)+1), choices[random.IntN(len(choices))])
			if random.IntN(8) == 0 {
				issuer = "by"
			}
			l.mustActivate(t, config())
		}

		require.NoError(t, p.Check(t.Context()))
		for _, set := range earlier {
			for _, value := range values {
				require.Subset(t, rowsOf(p.set, "a", value), rowsOf(set, "a", value), "seed %d", seed)
				require.Subset(t, rowsOf(p.set, "b", value), rowsOf(set, "b", value), "seed %d", seed)
			}
		}
	}
}

func TestThePreviewCountsDocumentsWhoseTypeChanges(t *testing.T) {
	t.Parallel()
	const bill = "{name: bill, match: 'acme:*', root: Bill, class: money, number: /Bill/No}"
	const documents, files = 1, 10

	for next, unsure := range map[string]int64{
		withTypes(strings.Replace(bill, "/No", "/ID", 1)): documents + files,
		withTypes(): documents + files,
		withTypes(bill, "{name: list, match: 'acme:*', root: List, class: once}"):       files,
		withTypes(strings.Replace(bill, "acme", "{acme,new}", 1)):                       0,
		withTypes(bill) + "\nflows: [{match: 'acme:*', document_classes: [bill=once]}]": documents,
		withTypes(bill) + "\nflows: [{match: 'acme:*', invoice_date: none}]":            documents,
	} {
		l, _ := running(t, withTypes(bill))
		l.live = []ledger.LiveKeys{
			{Scope: "acme:_documents", Flow: "sftp", Scheme: "document", Count: documents},
			{Scope: "acme:_documents", Flow: "sftp", Scheme: "file", Count: files},
			{Scope: "birch:_documents", Flow: "sftp", Scheme: "document", Count: 100},
		}
		a, err := l.activate(t, next, false)
		require.NoError(t, err)
		require.Equal(t, unsure, a.Unsure, next)
	}

	l, _ := running(t, hubWith())
	a, err := l.activate(t, hubWith("{match: '*:*', key: 'x12:ZZ:P/*', document_classes: [820=state]}"), false)
	require.NoError(t, err)
	require.Contains(t, printed(t, a), "x12:ZZ:P/* may get a different key")
}

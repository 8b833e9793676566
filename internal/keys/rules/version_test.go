package rules

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
	"dedupledger/topics"
)

func TestTheDefaultHashFollowsTheKeyVersion(t *testing.T) {
	t.Parallel()
	s := newSet(t, true, "match=acme:paths hash_ignore=[/sentAt]", "match=acme:edi hash=edi", "match=acme:* hash_ignore=[/other]")
	order := strings.Replace(aliasedOrder, "UNT+2", "BGM+220+PO1'UNT+3", 1)
	mode := func(v msgkey.Version, tenant, flow string) string {
		return NewKeyer(s.At(v)).Key(topics.Scope{Tenant: tenant, Flow: flow}, []byte(order), nil).HashMode
	}
	require.Equal(t, "raw", mode(msgkey.Version1, "beta", "x"))
	require.Equal(t, "raw", mode(msgkey.Version2, "beta", "x"))
	require.Equal(t, "body/1", mode(msgkey.Version3, "beta", "x"))
	require.Equal(t, mode(msgkey.Version3, "acme", "paths"), mode(msgkey.Version2, "acme", "paths"), "paths imply body")
	require.Equal(t, "edi/1", mode(msgkey.Version3, "acme", "edi"), "a later rule's paths do not apply")

	_, err := New([]Rule{rule(t, 0, "match=*:* hash=raw hash_ignore=[/a]")}, true)
	require.ErrorContains(t, err, "flows[0].hash_ignore")
}

func TestHashIgnoreAndKeyHeadersApply(t *testing.T) {
	t.Parallel()
	k := NewKeyer(newSet(t, true, "match=*:* extractors=[headers] key_headers=[Event-ID] hash_ignore=[/sentAt]"))
	hash := func(value string) [32]byte {
		keyed := k.Key(topics.Scope{Tenant: "a", Flow: "b"}, []byte(value), toldBy(map[string]string{"event-id": "7"}))
		require.Equal(t, "headers:7", keyed.Key.Key)
		return keyed.CanonicalSHA256
	}
	require.Equal(t, hash(`{"n":1,"sentAt":1}`), hash(`{"n":1,"sentAt":2}`))
	require.NotEqual(t, hash(`{"n":1,"sentAt":1}`), hash(`{"n":2,"sentAt":1}`))

	_, err := New([]Rule{rule(t, 0, "match=*:* extractors=[headers]")}, true)
	require.ErrorContains(t, err, "needs key_headers")
}

func TestInvoiceDateApplies(t *testing.T) {
	t.Parallel()
	s := newSet(t, true, "match=acme:year invoice_date=year")
	require.NotEqual(t, newSet(t, true).KeyRules().Fingerprint(), s.KeyRules().Fingerprint())
	for _, v := range optionVectors(t) {
		if name, _ := v.option(); name == "scheme" {
			require.Regexp(t, `/\d{4}$`, NewKeyer(s).Key(topics.Scope{Tenant: "acme", Flow: "year"}, v.Payload, nil).Key.Key)
			return
		}
	}
	require.Fail(t, "no invoice among the vectors")
}

func TestStoredRulesAtAnotherVersion(t *testing.T) {
	t.Parallel()
	outside := KeyRule{Path: "topics.scope_from", At: "default", Set: map[string][]string{ScopeFrom: {"key"}}}
	for _, builtinRules := range []bool{true, false} {
		s := newSet(t, builtinRules, "match=acme:* lenient=true", "match=*:* key=x12:* namespace=n")
		for from := msgkey.Version1; from <= msgkey.CurrentVersion(); from++ {
			for to := msgkey.Version1; to <= msgkey.CurrentVersion(); to++ {
				require.Equal(t, s.At(to).KeyRules(outside), s.At(from).KeyRules(outside).At(to))
			}
		}
	}
}

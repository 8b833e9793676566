package rules

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/topics"
)

func TestUnreachableRules(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"match=a:* key=EDIFACT:*":                          "write edifact:*",
		"match=a:* key=x12":                                "write x12:*",
		"match=a:* key=4098*":                              "starts with a scheme",
		"match=a:* key=hdr:a%2fb":                          "write hdr:a%2Fb",
		"match=a:* key=sbdh:0088:400/*":                    "write sbdh:0088%3A400/*",
		"match=a:* key=hdr:PO/17":                          "write hdr:PO%2F17",
		"match=a:* key=as2:urn:a:b/*":                      "write as2:urn%3Aa%3Ab/*",
		"match=a:* key=ubl:inv/vat:DE1/RE/1/2026-11-02":    "write ubl:inv/vat:DE1/RE%2F1/2026-11-02",
		"match=a:* key=as2:A/1%40a":                        "write as2:A/1@a",
		"match=a:* key=hdr:100%":                           "write hdr:100%25",
		"match=a:* key=edifact:A:/*":                       "write edifact:A/*",
		"match=a:* key=edifact:A:14":                       "write edifact:A:14/*",
		"match=a:* key=x12:ZZ:A/ZZ:B/17":                   "write x12:ZZ:A/ZZ:B/17*",
		"match=a:* key=file:*.csv":                         "have other fields",
		"match=a:* key=content:md5:*":                      "have other fields",
		"match=a:* extractors=[content auto]":              "extractors[1]: \"auto\": is never reached",
		"match=a:* extractors=[auto edifact]":              "auto has tried it",
		"match=a:* extractors=[as2 auto] aliases=[as2]":    "is the primary key",
		"match=a:* key=x12:*/T with_date=true namespace=n": "end it with *",
		"match=a:* hash_ignore=[/CrossIndustryInvoice]":    "never left out",
		"match=a:* hash=c14n hash_ignore=[/PO]":            "never left out",
		"match=a:* hash_ignore=[/s:Envelope/s:Body/PO/At]": "inside the envelope",
		"match=a:":               "can never match",
		"match=a:as2,as4":        "{a,b}",
		"match=b:as2* key=x12:*": "flows[0] comes first",
	} {
		warnings := newSet(t, true, "match=b:* window=9d", text+" window=5d").Unreachable()
		require.Len(t, warnings, 1, text)
		require.ErrorContains(t, warnings, want)
	}
	require.Empty(t, newSet(t, true,
		"match=c:* extractors=[edifact auto as4 content] aliases=[sbdh]", "match=a:* key=hl7:*~* mode=observe", "match=a:* key=hdr:a%3* payload=none",
		"match=a:* key=file:* window=2d", "match=a:* key=transfer:* window=3d",
		"match=a:? window=9d", "match=a:* key=*/HUB/* window=5d", "match=a:* window=5d", "match=a:as2 window=5d lenient=True").Unreachable())
}

func TestAPositionInAnIgnoredPath(t *testing.T) {
	t.Parallel()
	r := rule(t, 0, "match=a:* hash_ignore=[/a]")
	r.HashIgnore.Value = []string{"/Order/Line[1]/At"}
	set, err := New([]Rule{r}, true)
	require.NoError(t, err)
	require.ErrorContains(t, set.Unreachable(), "part of a name")
}

func TestAKeyGlobOfAnAlias(t *testing.T) {
	t.Parallel()
	const glob, alias = "match=a:* key=document:* window=5d", "match=a:* aliases=[document] hash_ignore=[/sentAt /Order/Head]"
	require.ErrorContains(t, newSet(t, true, glob, alias).Unreachable(), "only in aliases")
	require.Empty(t, newSet(t, true, glob, "match=a:b extractors=[document]", alias).Unreachable())
}

func TestNoGlobOfARealKeyIsCalledImpossible(t *testing.T) {
	t.Parallel()
	shapes := newKeyShapes()
	keys := 0
	for _, v := range optionVectors(t) {
		keys++
		for _, pattern := range []string{v.Key, v.Key[:len(v.Key)/2] + "*", "*" + v.Key[len(v.Key)/2:], "?" + v.Key[1:]} {
			require.Empty(t, shapes.impossible(pattern), pattern)
		}
	}
	require.Greater(t, keys, 20)
}

func TestAGlobWithAnUnescapedCharacterIsCorrected(t *testing.T) {
	t.Parallel()
	_, err := New([]Rule{rule(t, 0, "match=a:* key=as2:A&Ö/*")}, true)
	require.ErrorContains(t, err, "write as2:A%26%C3%96/*")
}

func TestXMLPathsInARule(t *testing.T) {
	t.Parallel()
	const text = "match=a:* extractors=[xml] xml_paths=[/PO/@id]"
	set := newSet(t, true, text)
	require.Equal(t, "xml:PO/7", NewKeyer(set).Key(topics.Scope{Tenant: "a", Flow: "b"}, []byte(`<PO id="7"/>`), nil).Key.Key)
	require.NotEqual(t, set.KeyRules().Fingerprint(), newSet(t, true, "match=a:* extractors=[xml] xml_paths=[/PO/@no]").KeyRules().Fingerprint())
	_, err := New([]Rule{rule(t, 0, "match=a:b xml_paths=[]"), rule(t, 1, text)}, true)
	require.ErrorContains(t, err, "without paths")
}

func TestADocumentGlobSelectsAllButAMessagesClass(t *testing.T) {
	t.Parallel()
	warnings := func(settings string) string {
		s, err := Preset{Hub: true}.New([]Rule{rule(t, 0, "match=*:* key=document:ACME:14/* "+settings)}, true)
		require.NoError(t, err)
		if all := s.Unreachable(); len(all) > 0 {
			return all.Error()
		}
		return ""
	}
	require.Empty(t, warnings("on_drift=pass"))
	require.Contains(t, warnings("document_classes=[ORDERS=state]"), "edifact:")
}

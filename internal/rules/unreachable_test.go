package rules

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/topics"
)

func TestUnreachableRules(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"match=a:* key=EDIFACT:*": "write edifact:*",
		"match=a:* key=x12":       "write x12:*",
		"match=a:* key=4098*":     "starts with a scheme",
		"match=a:* key=hdr:a%2fb": "write hdr:a%2Fb",
		"match=a:":                "can never match",
		"match=a:as2,as4":         "{a,b}",
		"match=b:as2* key=x12:*":  "flows[0] comes first",
	} {
		warnings := newSet(t, true, "match=b:* window=9d", text+" window=5d").Unreachable()
		require.Len(t, warnings, 1, text)
		require.ErrorContains(t, warnings, want)
	}
	require.Empty(t, newSet(t, true,
		"match=a:? window=9d", "match=a:* key=*/HUB/* window=5d", "match=a:* window=5d", "match=a:as2 window=5d lenient=True").Unreachable())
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

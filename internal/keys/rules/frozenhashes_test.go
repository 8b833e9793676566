package rules

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// frozenSample is a line of testdata/frozen-hashes.jsonl. Its payload is Text or Base64, or the
// last of those with the replacements of Edit.
type frozenSample struct {
	Name   string            `json:"name,omitempty"`
	Text   string            `json:"text,omitempty"`
	Base64 []byte            `json:"base64,omitempty"`
	Edit   []string          `json:"edit,omitempty"`
	Hashes map[string]string `json:"hashes"` // their first 8 bytes, by the name that the ledger stores
}

// hashSettings returns a rule set for every way to get a canonical hash.
func hashSettings(t *testing.T) (all []*Set) {
	t.Helper()
	for _, mode := range msgkey.ModeNames() {
		all = append(all, newSet(t, false, "match=*:* extractors=[header] hash="+mode))
	}
	for _, mode := range []string{msgkey.HashBody, msgkey.HashJCS, msgkey.HashC14N} {
		all = append(all, newSet(t, false, "match=*:* extractors=[header] hash_ignore=[/lines/*/amount /Invoice/Amount/@currency /Invoice/ID] hash="+mode))
	}
	return append(all, newSet(t, false, "match=*:* extractors=[debezium]"), presetSet(t))
}

// hashesOf hashes a payload under every setting and key version. Key version 3 began to open
// containers, so a hash that differs from an earlier version's gets an entry of its own.
func hashesOf(sets []*Set, payload string) map[string]string {
	header := func(name string, back int) ([]byte, bool) {
		return []byte("k"), back == 0 && (name == topics.HeaderKey || name == msgkey.HeaderRecordKey)
	}
	hashes := map[string]string{}
	for _, s := range sets {
		last := map[string]string{}
		for v := msgkey.Version1; v <= msgkey.CurrentVersion(); v++ {
			keyed := s.At(v).key(topics.Scope{Tenant: "acme", Flow: "in"}, []byte(payload), header)
			name, sum := keyed.HashMode, fmt.Sprintf("%.8x", keyed.CanonicalSHA256)
			switch {
			case name == ledger.HashRaw, last[name] == sum:
			case s.preset.Hub && (v < msgkey.Version4 || name == hashBody): // the preset came with version 4
				continue
			case last[name] == "":
				hashes[name] = sum
			default:
				hashes[fmt.Sprintf("%s from key version %d", name, v)] = sum
			}
			last[name] = sum
		}
	}
	return hashes
}

// Ledgers hold these hashes for up to 400 days. If one changed, every restamped resend of such a
// message would be a DRIFT. So add samples and names to the file, but never change a hash in it.
func TestAHashNeverChangesUnderItsName(t *testing.T) {
	t.Parallel()
	file, err := os.ReadFile("testdata/frozen-hashes.jsonl")
	require.NoError(t, err)
	sets, covered := hashSettings(t), map[string]bool{msgkey.HashRaw: true}
	auto, err := msgkey.Options{Version: msgkey.CurrentVersion(), XMLPaths: []string{"/PO/No"}, JSONPointers: []string{"/id"}}.NewChain(msgkey.Auto)
	require.NoError(t, err)
	var base frozenSample
	for line := range strings.Lines(string(file)) {
		var sample frozenSample
		require.NoError(t, json.Unmarshal([]byte(line), &sample))
		if sample.Edit == nil {
			base = sample
		}
		payload := strings.NewReplacer(sample.Edit...).Replace(base.Text + string(base.Base64))
		require.Equal(t, sample.Hashes, hashesOf(sets, payload), "%s %q: a changed form needs a new version of its mode", base.Name, sample.Edit)
		for name := range sample.Hashes {
			mode, _, _ := strings.Cut(name, "/")
			covered[mode] = true
		}
		found, _ := auto.Extract(&msgkey.Message{Value: []byte(payload)})
		covered[found.Extractor] = true
	}
	for _, name := range append(msgkey.ModeNames(), append(msgkey.Sniffed(), msgkey.Debezium)...) {
		require.True(t, covered[name], "%s needs a sample", name)
	}
}

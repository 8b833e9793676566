package msgkey_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
)

// keyAndHashes is everything that the rules read of a message.
func keyAndHashes(chain msgkey.Chain, modes []msgkey.Mode, m *msgkey.Message) []any {
	found, code := chain.Extract(m)
	all := []any{found.Key, code}
	for _, mode := range modes {
		sum, ok := mode.Canonical(m)
		all = append(all, sum, ok)
	}
	return all
}

// All values pass through one buffer, as decoded Avro does, and neighbours often have one length.
func TestAReusedMessageEqualsALiteral(t *testing.T) {
	t.Parallel()
	const sample, marks = `{"z":[{"y":1,"x":"\u00e4"}], "id":"A1","at":2}`, "{}[]:,\"\\ \xff1z"
	texts := append(jcsSamples(), "", "\ufeff"+sample+"\n", `{"id":1,"id":2}`,
		`{"id":7,"deep":`+strings.Repeat("[", 300)+strings.Repeat("]", 300)+"}",
		`{"long":"`+strings.Repeat("x", 70_000)+`","id":8}`,
		`<a b="1"><c/></a>`, `<a b="1"><c></a>`, `{"specversion":"1.0","id":"e","source":"/s"}`,
		"--b\r\n\r\n{\"b\":1,\"a\":22}\r\n--b\r\n\r\n{\"bb\":1,\"a\":2}\r\n--b--\r\n")
	for i := range len(sample) {
		for j := range len(marks) {
			texts = append(texts, sample, sample[:i]+marks[j:j+1]+sample[i+1:])
		}
	}
	modes := []msgkey.Mode{ignoring(t, "body"), ignoring(t, "jcs"), ignoring(t, "body", "/at")}
	buffer, m := make([]byte, 0, 80_000), &msgkey.Message{}
	for _, version := range []msgkey.Version{msgkey.Version2, msgkey.Version3} {
		chain, err := msgkey.Options{Version: version, JSONPointers: []string{"/id"}}.NewChain(msgkey.Auto, msgkey.JSON)
		require.NoError(t, err)
		for _, text := range texts {
			m.Reset(append(buffer, text...), nil)
			got := keyAndHashes(chain, modes, m)
			require.Equal(t, keyAndHashes(chain, modes, &msgkey.Message{Value: []byte(text)}), got, "%.80q", text)
		}
	}
}

func BenchmarkReusedMessage(b *testing.B) {
	chain, err := msgkey.Options{Version: msgkey.CurrentVersion(), JSONPointers: []string{"/id"}}.NewChain(msgkey.JSON)
	require.NoError(b, err)
	body := ignoring(b, "body")
	value := []byte(`{"id":"A1","lines":[` + strings.Repeat(`{"sku":"s-0001","quantity":3,"cents":250},`, 10) + `{}]}`)
	for _, name := range []string{"literal", "reused"} {
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(len(value)))
			m := &msgkey.Message{Value: value}
			for b.Loop() {
				if name == "reused" {
					m.Reset(value, nil)
				}
				_, code := chain.Extract(m)
				if _, ok := body.Canonical(m); code != "" || !ok {
					b.Fatal(code, ok)
				}
			}
		})
	}
}

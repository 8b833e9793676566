package diff

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/dev/testwrap"
)

func TestUnchangedMeansThatTheAccountsWereRead(t *testing.T) {
	t.Parallel()
	payment := edited(x12, "REF*IA*V1~", "BPR*C*100*C*ACH*CTX*01*1*DA*2***01*3*DA*#~")
	bank := func(a, b string) string { return Compare(opened([]byte(a)), opened([]byte(b))).Bank }
	for template, want := range map[string]string{
		"MAILBOX 7\r\n" + payment + "\x00\x00":                               client.BankChanged,
		"Pay to account #\n" + x12:                                           client.BankChanged,
		x12 + strings.NewReplacer("*", "\xa7", "~", "\x85").Replace(payment): client.BankChanged,
		edited(payment, "BPR", "BIN*9999*x~BPR"):                             client.BankChanged,
		"UNAVAILABLE,to\n1,#\n":                                              client.BankUnchecked,
		payment:                                                              client.BankChanged,
		"MAILBOX 7\r\n" + payment:                                            client.BankChanged,
		"1\n2\n3\n4\n" + payment:                                             client.BankUnchecked,
		"payee,account,amount,currency\nAcme Industries,#,5,EUR\n":           client.BankUnchecked,
		"STX=ANA:1+A+B'PAY=#'END=1'":                                         client.BankUnchecked,
		`{"to":"#"}`:                                                         client.BankUnchanged, // plain JSON is no invoice
		`{"bankAccount":"#"`:                                                 client.BankUnchecked,
		`<Invoice><Til>#</Til></Invoice>`:                                    client.BankUnchecked,
		`{"bankAccount":"7","amount":#}`:                                     client.BankUnchanged,
		"UNB+A'QTY+21:#'":                                                    client.BankUnchanged,
		"EDI_DC40\nE2EDP01 #\n":                                              client.BankUnchanged,
		`<Order xmlns="urn:oasis:names:specification:ubl:schema:xsd:Order-2"><ID>#</ID></Order>`: client.BankUnchanged,
	} {
		original := edited(template, "#", "11112222")
		require.Equal(t, want, bank(original, edited(template, "#", "99998888")), template)
		require.Equal(t, client.BankUnchanged, bank(original, " "+original), template)
	}
}

func TestTheAccountOfANACHAEntry(t *testing.T) {
	t.Parallel()
	file := testwrap.NACHA(1, 5)
	compare := func(resent string) Result { return Compare(opened([]byte(file)), opened([]byte(resent))) }

	otherAccount := edited(file, "41001", "77002")
	for _, resent := range []string{otherAccount, "$$ADD ID=A\n" + otherAccount, strings.ReplaceAll(otherAccount, "\n", "")} {
		r := compare(resent)
		require.Equal(t, client.BankChanged, r.Bank)
		require.Len(t, r.Changes, 1)
		require.Equal(t, "77002", r.Changes[0].New)
	}
	require.Equal(t, client.BankChanged, compare(edited(file, "622123456780", "622987654320")).Bank)
	require.Equal(t, client.BankUnchecked, compare(edited(file, "STAFF 1", "STAFF 2")).Bank)
}

func TestEveryInterchangeWithAKeyHasFields(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("../../../internal/core/msgkey/testdata/*keys.jsonl")
	require.NoError(t, err)
	chain, err := msgkey.Options{Version: msgkey.CurrentVersion(), Lenient: true}.NewChain(msgkey.EDIFACT, msgkey.X12)
	require.NoError(t, err)
	keyed := 0
	for _, file := range files {
		lines, err := os.ReadFile(file)
		require.NoError(t, err)
		for line := range bytes.Lines(lines) {
			var v struct {
				Name    string
				Payload []byte `json:"payload_base64"`
			}
			require.NoError(t, json.Unmarshal(line, &v))
			for _, payload := range [][]byte{v.Payload, append([]byte("MAILBOX 7\r\n"), v.Payload...)} {
				if found, code := chain.Extract(&msgkey.Message{Value: payload}); code == "" {
					keyed++
					fields := parse(opened(payload).inner)
					require.NotNil(t, fields, v.Name)
					require.Contains(t, found.Key, strings.ToLower(string(fields.syntax))+":", v.Name)
					require.Contains(t, found.FullKey(), "/"+msgkey.Interchanges(payload)[0], v.Name)
				}
			}
		}
	}
	require.Greater(t, keyed, 100)
}

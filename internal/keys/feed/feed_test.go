package feed

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/docalias"
)

type file struct{ name, text string }

func (f file) id() string {
	return ID("acme:sftp", "shop", [][]byte{[]byte(f.name)}, [][]byte{[]byte(f.text)})
}

// The files of one line share a feed, and those of different lines do not.
func TestWhichFilesShareAFeed(t *testing.T) {
	t.Parallel()
	const list = "item;stock\nA1;3\n"
	feeds := [][]file{
		{
			{"stock-9.csv", list},
			{"stock-2027-01-03.csv", "\uFEFFitem;stock\r\nB2;4\r\nB3;5"},
			{"stock-3f2b8c1e-7a4d-4e9b-b1c2-0d5e6f7a8b9c.csv", "item;stock\rA1;3\r"},
			{"stock-AF2B8C1E7A4D4E9BB1C20D5E6F7A8B9C.csv", "\xFF\xFE" + strings.Join(strings.Split(list, ""), "\x00") + "\x00"},
		},
		{{"order-9.csv", list}},
		{{"stock-9.csv", "item;stock\n"}, {"stock-9.csv", "item;stock\r\n\r\n"}, {"stock-9.csv", "item;stock"}},
		{{"stock-9.csv", "A1;  7\nA2;1\n"}, {"stock-9.csv", "A20;-1,250.50\nA2;1\n"}},
		{{"a", `<?xml version="1.0"?><!-- 7 --><s:Stock day="Mon"><A/></s:Stock>`}, {"a", "<Stock/>"}},
		{{"a", "<Order/>"}},
		{{"a", `{"day": "a\":", "items": [{"x": 1}]}`}, {"a", "{\n\"items\": {},\n\"day\": 2}"}},
		{{"a", `{"day": 1}`}},
		{{"a", `[{"a": 1}]`}, {"a", "[\n2]"}},
		{{"a", "[]"}, {"a", "[\n]"}},
		{{"a", "%PDF-1.4\na"}, {"a", "%PDF-1.7\r\x00"}},
		{{"a", "\x89PNG\x00"}, {"a", "\x00\x01"}},
	}

	known := map[string]bool{ID("acme:sftp", "shop", [][]byte{[]byte("a")}, nil): true}
	for _, files := range feeds {
		require.False(t, known[files[0].id()], files[0])
		known[files[0].id()] = true
		for _, f := range files[1:] {
			require.Equal(t, files[0].id(), f.id(), f)
		}
	}
}

// Stored answers depend on these.
func TestIDsAreFrozen(t *testing.T) {
	t.Parallel()
	var ids []string
	for _, text := range []string{"item;stock\nA1;3\n", "OK\n", "<Stock/>", `{"day": 1}`, "[1]", "%PDF-1.4", "\x00"} {
		ids = append(ids, file{"stock-9", text}.id())
	}
	ids = append(ids, ID("acme:sftp", "shop", nil, nil))
	require.Equal(t, "95e989f0287529de e8b657d12738a278 a334a8c88f14173b 93d74e2c75d343f2 23bf11f4a455df2e 7d8fa057771e9cf9 408216931c81e1bb 10672247e447116b", strings.Join(ids, " "))
}

func TestOnlyFilesWithoutSenderAndNameAreAnonymous(t *testing.T) {
	t.Parallel()
	for i := range 2000 { // some hashes start like an anonymous feed's
		scope := fmt.Sprint("acme:", i)
		require.Regexp(t, "^"+docalias.AnonymousFeed+"[0-9a-f]{14}$", ID(scope, "", [][]byte{nil}, nil))
		require.NotRegexp(t, "^"+docalias.AnonymousFeed, ID(scope, "", [][]byte{[]byte("1")}, nil))
		require.NotRegexp(t, "^"+docalias.AnonymousFeed, ID(scope, "shop", nil, nil))
	}
}

func TestTheProducersSenderComesFirst(t *testing.T) {
	t.Parallel()
	headers := map[string]string{"dedup-sender": " Müller|<b> ", "sftp-account": "u7"}
	header := func(name string, _ int) ([]byte, bool) { return []byte(headers[name]), headers[name] != "" }

	require.Equal(t, "M%C3%BCller%7C%3Cb%3E", Sender(header, "as2:ACME/1"))
	delete(headers, "dedup-sender")
	require.Equal(t, "ACME", Sender(header, "as2:ACME/1"))
	require.Equal(t, "u7", Sender(header, "transfer:1"))
	require.Empty(t, Sender(nil, ""))
}

func TestLongSendersAreBoundedAndStayApart(t *testing.T) {
	t.Parallel()
	sender := func(end string) string {
		return Sender(func(string, int) ([]byte, bool) { return []byte(strings.Repeat("ü", 5000) + end), true }, "")
	}
	require.LessOrEqual(t, len(sender("a")), 100)
	require.NotEqual(t, sender("a"), sender("b"))
}

func TestAMailsSenderIsItsAddress(t *testing.T) {
	t.Parallel()
	for _, from := range []string{"billing@shop.example", "=?x-unknown?q?a?=\r\n <Billing@Shop.example>", "M\xfcller, A <billing@shop.example>"} {
		require.Equal(t, "billing@shop.example", MailSender([]byte("From x Mon\nTo: hub@example.org\r\nFrom: "+from+"\r\n\r\ntext")), from)
	}
	require.Empty(t, MailSender([]byte("To: hub@example.org\n\nFrom: billing@shop.example\n")))
}

func FuzzID(f *testing.F) {
	f.Add("stock-9.csv", `{"a\\":1}`)
	f.Fuzz(func(t *testing.T, name, text string) { require.Len(t, file{name, text}.id(), 16) })
}

package anyfile

import (
	"encoding/hex"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
)

func sum(files ...string) ([32]byte, msgkey.Code) {
	var all [][]byte
	for _, file := range files {
		all = append(all, []byte(file))
	}
	return Sum(all)
}

func TestSoundAndDamagedFiles(t *testing.T) {
	t.Parallel()
	for file, want := range map[string]msgkey.Code{
		"item;stock\n4711;3\n":                        "",
		"ISA,Name\n1,2\n":                             "",
		"ST,Name\n1,2\n":                              "",
		"-- export\nselect 1;\n":                      "",
		"Title: stock\n\n4711 3\n":                    "",
		"{1:F01BANKDEFFAXXX}{4:\n:20:1\n-}":           "",
		`{\rtf1 stock}`:                               "",
		"[stock]\nitem=3\n":                           "",
		"[2026-01-01] started\n":                      "",
		`{"item":1}` + "\n" + `{"item":2}`:            "",
		`{"item":1,"item":2}`:                         "",
		"{\"item\":\"K\xE4se\"}":                      "",
		"<stock/>":                                    "",
		"<Invoice><No>1</No></Invoice>":               "",
		"<Order xmlns='urn:shop'><No>1</No></Order>":  "",
		`<!DOCTYPE stock SYSTEM "stock.dtd"><stock/>`: "",
		"<?xml version='1.0' encoding='EUC-JP'?><stock>\xB0\xA1</stock>": "",
		"<!DOCTYPE html><html><p>stock<br></html>":                       "",
		"<<< stock >>>":             "",
		"\x89PNG\r\n\x1A\n\x00\x00": "",

		"":                                      msgkey.EmptyPayload,
		" \r\n":                                 msgkey.EmptyPayload,
		"<stock><item>1</it":                    msgkey.XMLNotWellFormed,
		"<?xml version='1.0'?>":                 msgkey.XMLNotWellFormed,
		"<stock/><stock/>":                      msgkey.XMLNotWellFormed,
		"\xFF\xFE<\x00a\x00>\x00":               msgkey.XMLNotWellFormed,
		`{"item":1,`:                            msgkey.JSONNotJSON,
		`[{"item":1}`:                           msgkey.JSONNotJSON,
		`{"item":1}` + "\n" + `{"it`:            msgkey.JSONNotJSON,
		"UNH+1+INVOIC:D:96A:UN'BGM+380+1'":      msgkey.EDIFACTNoUNB,
		"80+1'UNT+3+1'UNZ+1+7'\r\n":             msgkey.EDIFACTNoUNB,
		"ST*810*0001~BIG*20260101*1~":           msgkey.X12NoISA,
		"0001~GE*1*1~IEA*1*000000007~":          msgkey.X12NoISA,
		"MHD=1+INVFIL:9'":                       msgkey.TradacomsBadSTX,
		"UNB+UNOA:2+A+B+260101:1200+7'UNH+1":    msgkey.EDIFACTNoUNZ,
		"UNB+UNOA:2+A+B+260101:1200+7'UNZ+0+7'": HasKey,
		`<!DOCTYPE a><Invoice xmlns="urn:oasis:names:specification:ubl:schema:xsd:Invoice-2"/>`: msgkey.XMLDTDForbidden,
	} {
		t.Run(file, func(t *testing.T) {
			t.Parallel()
			_, code := sum(file)
			require.Equal(t, want, code)
		})
	}
}

func TestAMailThatEndsInItsHeaderIsDamaged(t *testing.T) {
	t.Parallel()
	for file, want := range map[string]msgkey.Code{
		"Received: from a.example\r\n\tby b.example\r\nSubj": msgkey.MIMEBroken,
		"From: a@a.example\nMessage-ID: <1@a.example>\n":     msgkey.MIMEBroken,
		"Content-Type: multipart/mixed; bound":               msgkey.MIMEBroken,
		"Subject: Invoice\nMIME-Version: 1.0\nContent-Ty":    msgkey.MIMEBroken,
		"Received: 12\nShipped: 3\n":                         "",
		"Message-ID: 7\nItem: 4711\n":                        "",
		"Received: from a.example\n\nA note\n":               "",
	} {
		_, code := sum(file)
		require.Equal(t, want, code, file)
	}
}

// Ledgers hold these hashes as keys.
func TestSumsNeverChange(t *testing.T) {
	t.Parallel()
	var sums []string
	for _, files := range [][]string{{"a;b\r\n1;2\r\n"}, {"x\x00\r\n"}, {"<a> <b>1</b></a>"}, {`{"b":2,"a":1}`}, {"ab", "c"}} {
		hash, code := sum(files...)
		require.Empty(t, code)
		sums = append(sums, hex.EncodeToString(hash[:8]))
	}
	require.Equal(t, []string{"43807b5e0bbd1508", "360f00866800bcf2", "23551dcb3411f734", "43258cff783fe703", "877f6169ea7ea03a"}, sums)
}

func TestEqualContents(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		a, b  []string
		equal bool
	}{
		{[]string{"a;b\n1;2\n"}, []string{"\uFEFFa;b\r\n1;2\r\n"}, true},
		{[]string{"<a><b>1</b></a>"}, []string{"<?xml version='1.0'?>\n<a>\n <b>1</b>\n</a>\n"}, true},
		{[]string{`{"a":1,"b":2}`}, []string{`{"b": 2, "a": 1}`}, true},
		{[]string{"a;b\n1;2\n"}, []string{"a;b\n1;3\n"}, false},
		{[]string{"x\x00\r\n"}, []string{"x\x00\n"}, false},
		{[]string{"ab", "c"}, []string{"a", "bc"}, false},
		{[]string{"ab", ""}, []string{"ab"}, false},
	} {
		a, code := sum(c.a...)
		require.Empty(t, code)
		b, code := sum(c.b...)
		require.Empty(t, code)
		require.Equal(t, c.equal, a == b, "%q and %q", c.a, c.b)
	}
}

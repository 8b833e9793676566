package rules

import (
	"encoding/base64"
	"encoding/json"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/smallstep/pkcs7"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/container"
	"dedupledger/ledger"
	"dedupledger/topics"
)

func frozenText(t testing.TB, name string) string {
	t.Helper()
	file, err := os.ReadFile("testdata/frozen-hashes.jsonl")
	require.NoError(t, err)
	_, rest, _ := strings.Cut(string(file), `{"name":"`+name+`",`)
	var sample frozenSample
	require.NoError(t, json.NewDecoder(strings.NewReader("{"+rest)).Decode(&sample))
	return sample.Text
}

// overSFTP keys a text, with a dedup-key unless id is "".
// overSFTP returns what decides a verdict, without what only describes the record.
func overSFTP(s *Set, text, id string) ledger.Keyed {
	keyed := NewKeyer(s).Key(topics.Scope{Tenant: "acme", Flow: "sftp"}, []byte(text), func(name string, back int) ([]byte, bool) {
		if name != topics.HeaderKey || back > 0 || id == "" {
			return nil, false
		}
		return []byte(id), true
	})
	keyed.Facts = ledger.Facts{}
	keyed.KeyGlobs = nil
	keyed.Document.OtherYear = "" // these two say where else to look, and change no key
	keyed.Document.Peers = ""
	return keyed
}

func TestOnlyTheDigitsOfAValidTimeAreIgnored(t *testing.T) {
	t.Parallel()
	set, change := presetSet(t), frozenText(t, "timed order change")
	for _, c := range []struct{ text, time, regenerated, others string }{
		{frozenText(t, "timed ship notice"), "*0930", "*2359", "*930 *2460 *09:30 *093000 *"},
		{frozenText(t, "timed ship notice"), "*101500*ET", "*111111*ET", "*101500 *101500*PT *101599*ET *"},
		{frozenText(t, "claims"), "20261103*0930", "20270101*1200", "11032026*0930 20260231*0930 261103*0930 20261103*930 20261103*"},
		{change, "0930:203", "1700:203", ":102 930:203 0930:204 093000:204 0930?+01:303"},
		{strings.NewReplacer("ORDCHG", "RECADV", "C1+4", "C1+9").Replace(change), "11020930:203", "12011700:203", "1102:102 13020930:203 11022530:203"},
		{frozenText(t, "timed UBL"), "09:30:00Z", "<![CDATA[17:00:01.25Z]]>", "09:30:00 9:30:00Z 09:30:00+01:00 09:30:00.Z"},
		{frozenText(t, "timed UBL"), "<b:IssueTime>09:30:00Z</b:IssueTime>", "<b:IssueTime>\n10:00:00Z</b:IssueTime>", "<b:IssueTime/> <!---->"},
		{frozenText(t, "timed KSeF"), "02T09:30:00.5Z", "03T10:00:00.4471Z", "02T09:30:00 32T09:30:00Z 02"},
		{frozenText(t, "timed cXML"), "T09:30:00+01:00", "T12:00:00+01:00", "T09:30:00 T9:30+01:00"},
	} {
		same := func(s *Set, time string) bool {
			first, second := overSFTP(s, c.text, ""), overSFTP(s, strings.Replace(c.text, c.time, time, 1), "")
			require.Equal(t, first.Key, second.Key, time)
			return first.CanonicalSHA256 == second.CanonicalSHA256
		}
		require.True(t, same(set, c.regenerated), c.regenerated)
		for other := range strings.FieldsSeq(c.others) {
			require.False(t, same(set, other), other)
			require.True(t, same(set.At(msgkey.Version4), other), other)
		}
	}
}

func TestHalfAnXMLDocumentIsRefusedUnderAnyKey(t *testing.T) {
	t.Parallel()
	set := presetSet(t)
	for _, name := range []string{"timed UBL", "timed KSeF", "timed cXML"} {
		whole := frozenText(t, name)
		for n := strings.Index(whole, ">"); n < len(whole); n++ {
			require.EqualValues(t, msgkey.XMLNotWellFormed, overSFTP(set, whole[:n], "a").Code, whole[:n])
			require.Empty(t, overSFTP(set.At(msgkey.Version4), whole[:n], "a").Code)
		}
	}
}

func TestAnIDWithAShortWindowHoldsNoOtherDocument(t *testing.T) {
	t.Parallel()
	invoice := frozenText(t, "timed UBL")
	require.Len(t, overSFTP(presetSet(t), invoice, "a").Aliases, 1)
	require.Len(t, overSFTP(presetSet(t, Rule{Key: builtin("hdr:*"), Window: builtin(moneyWindow)}), invoice, "a").Aliases, 1)
	short := overSFTP(presetSet(t, Rule{Key: builtin("hdr:*"), Window: builtin(time.Hour)}), invoice, "a")
	require.Empty(t, short.Aliases)
	require.Equal(t, moneyWindow, short.Key.Window)
}

func mixed(parts ...string) string {
	return "Content-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\n" + strings.Join(parts, "\r\n--b\r\n") + "\r\n--b--\r\n"
}

func TestAnAttachmentOpensLikeAFile(t *testing.T) {
	t.Parallel()
	set, encoded := presetSet(t), base64.StdEncoding.EncodeToString
	for _, name := range []string{"claims", "timed order change", "timed UBL"} {
		text := frozenText(t, name)
		signer, err := pkcs7.NewSignedData([]byte(text))
		require.NoError(t, err)
		p7m, err := signer.Finish()
		require.NoError(t, err)
		for _, part := range []string{
			"\r\n" + text, "\r\n" + encoded(p7m), "\r\n-----BEGIN PKCS7-----\n" + encoded(p7m) + "\n-----END PKCS7-----",
			"Content-Transfer-Encoding: base64 (by the gateway)\r\n\r\n" + encoded(p7m),
		} {
			bare, alone, withPDF := overSFTP(set, text, ""), overSFTP(set, mixed(part), ""), overSFTP(set, mixed("\r\n%PDF-1", part), "")
			require.Equal(t, []ledger.Key{bare.Key, bare.Key}, []ledger.Key{alone.Key, withPDF.Key}, part)
			require.Equal(t, bare.CanonicalSHA256, alone.CanonicalSHA256)
			require.NotEqual(t, withPDF.CanonicalSHA256, overSFTP(set, mixed("\r\n%PDF-2", part), "").CanonicalSHA256)
			require.NotEmpty(t, overSFTP(set.At(msgkey.Version4), mixed(part), "").Code)
			require.NotEmpty(t, overSFTP(set, mixed(part, part), "").Code, "neither of two documents gives the key")
			if name == "claims" {
				require.Equal(t, 2, container.Frozen().Batch([]byte(mixed(part, part))).Messages)
			}
		}
	}
}

func TestAS2CompressionHasItsOwnReason(t *testing.T) {
	t.Parallel()
	const compressed = "\x30\x80\x06\x0b\x2a\x86\x48\x86\xf7\x0d\x01\x09\x10\x01\x09\xa0\x80"
	const entity = "Content-Type: application/pkcs7-mime; smime-type=compressed-data\r\n\r\n" + compressed
	for _, text := range []string{compressed, entity, mixed(entity, "Content-Type: application/pkcs7-signature\r\n\r\nAAAA")} {
		require.EqualValues(t, msgkey.P7MCompressed, overSFTP(presetSet(t).At(msgkey.Version6), text, "").Code, text)
	}
}

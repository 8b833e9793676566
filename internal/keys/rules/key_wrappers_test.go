package rules

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/dev/testwrap"
	"dedupledger/internal/keys/split"
	"dedupledger/topics"
)

func splittingSet(tb testing.TB, formats string, flows ...Rule) *Set {
	tb.Helper()
	set, err := Preset{Hub: true, Splits: true, Channels: []string{"as2", "sftp"}, Formats: formats}.New(flows, true)
	require.NoError(tb, err)
	return set
}

func TestAWrappedDocumentHasItsOwnKeyAndHash(t *testing.T) {
	t.Parallel()
	documents := []string{testwrap.Invoice(1, "A"), testwrap.XMLIDocs(1), testwrap.FlatIDocs("\n", 1)}
	for _, name := range []string{"timed UBL", "timed order change", "claims", "X12", "EDIFACT with UNA", "TRADACOMS", "VDA", "HL7"} {
		documents = append(documents, frozenText(t, name))
	}

	for _, formats := range []string{FormatsAll, FormatsKnown} {
		set := splittingSet(t, formats)
		for _, document := range documents {
			bare := overSFTP(set, document, "")
			require.Empty(t, bare.Code, document)
			for i, wrapped := range []string{
				testwrap.ZIP(1, document), testwrap.ZIP(2, document), testwrap.AS4(1, document), testwrap.Mail(1, "", document),
				testwrap.Gzip(1, testwrap.Mail(1, "", testwrap.ZIP(1, document))), testwrap.AS4(1, testwrap.SBDH(1, testwrap.Gzip(1, testwrap.ZIP(1, document)))),
			} {
				keyed := overSFTP(set, wrapped, "")
				require.Equal(t, bare.Key, keyed.Key, "%d: %s", i, document)
				require.Equal(t, bare.Aliases, keyed.Aliases, "%d: %s", i, document)
				require.Equal(t, bare.HashMode, keyed.HashMode, "%d: %s", i, document)
				require.Equal(t, bare.CanonicalSHA256, keyed.CanonicalSHA256, "%d: %s", i, document)
			}

			hash := func(text string) [32]byte { return overSFTP(set, text, "").CanonicalSHA256 }
			require.Equal(t, hash(testwrap.ZIP(1, document, "a", "b")), hash(testwrap.ZIP(2, "b", "a", document)), document)
			require.NotEqual(t, hash(testwrap.ZIP(1, document, "a")), hash(testwrap.ZIP(1, document, "b")), document)
			require.Equal(t, hash(testwrap.Mail(1, "a", document)), hash(testwrap.Mail(2, "a", document)), document)
			require.Equal(t, bare.CanonicalSHA256, hash(testwrap.Mail(1, "b", document)), document)
			require.NotEqual(t, bare.CanonicalSHA256, hash(testwrap.Mail(1, "DE67999999990000077002", document)), document)
		}
	}
}

func TestBothFormsOfAnInvoiceCount(t *testing.T) {
	t.Parallel()
	set := splittingSet(t, FormatsAll)
	invoice := testwrap.Invoice(1, "A")
	first := overSFTP(set, testwrap.ZIP(1, invoice, testwrap.FacturX(1, invoice)), "")
	require.Equal(t, overSFTP(set, invoice, "").Key, first.Key)
	require.Equal(t, first, overSFTP(set, testwrap.ZIP(2, testwrap.FacturX(2, invoice), invoice), ""))

	changed := overSFTP(set, testwrap.ZIP(1, invoice, testwrap.FacturX(1, strings.Replace(invoice, "1102", "1103", 1))), "")
	require.Equal(t, first.Key, changed.Key)
	require.NotEqual(t, first.CanonicalSHA256, changed.CanonicalSHA256)
}

func TestWhatVersion5FoundInAWrapperKeepsItsKeyAndHash(t *testing.T) {
	t.Parallel()
	set := splittingSet(t, FormatsAll)
	invoice := testwrap.Invoice(1, "A")
	pdf := testwrap.FacturX(1, invoice)
	for i, text := range []string{
		testwrap.Mail(1, "b", invoice, "a"), testwrap.Mail(1, "", invoice, pdf), testwrap.Mail(1, "", invoice, testwrap.ZIP(1, "a")),
		testwrap.Mail(1, "", invoice, "7z\xBC\xAF\x27\x1C"), testwrap.SBDH(1, invoice), testwrap.SBDH(1, pdf), testwrap.Gzip(1, pdf),
	} {
		before := overSFTP(set.At(msgkey.Version5), text, "")
		require.Empty(t, before.Code, i)
		require.Equal(t, before, overSFTP(set.At(msgkey.Version6), text, ""), i)
		require.Equal(t, before.Key, overSFTP(set, text, "").Key, i)
	}
}

func TestADamagedPackagePassesOnlyUnderAnID(t *testing.T) {
	t.Parallel()
	set := splittingSet(t, FormatsAll)
	invoice := testwrap.Invoice(1, "A")
	for code, archive := range map[msgkey.Code]string{
		msgkey.XMLNotWellFormed: testwrap.ZIP(1, invoice[:400]),
		msgkey.EDIFACTNoUNZ:     testwrap.ZIP(1, frozenText(t, "timed order change")[:80]),
		msgkey.ZipBroken:        testwrap.ZIP(1, invoice)[:100],
		msgkey.PayloadArchive:   testwrap.ZIP(1, "7z\xBC\xAF\x27\x1C"),
	} {
		require.EqualValues(t, code, overSFTP(set, archive, "").Code)
		require.EqualValues(t, code, overSFTP(set, testwrap.Mail(1, "Attached.", archive), "").Code)
		require.Equal(t, "hdr:a", overSFTP(set, archive, "a").Key.Key, code)
		require.Equal(t, "as4:AP/1", overSFTP(set, testwrap.AS4(1, archive), "").Key.Key, code)
	}
}

func TestAPackageThatPassesTodayWaitsForAllFormats(t *testing.T) {
	t.Parallel()
	first, second := testwrap.Invoice(1, "A"), testwrap.Invoice(2, "A")
	parts := func(s *Set, text string) int {
		flow, _ := s.Flow("acme:sftp")
		return flow.Cut([]byte(text), nil).Len()
	}
	known, all := splittingSet(t, FormatsKnown), splittingSet(t, FormatsAll)
	exempt := splittingSet(t, FormatsAll, Rule{Match: builtin("*:*"), MessageLevel: builtin(LevelInterchange)})

	for text, code := range map[string]msgkey.Code{
		testwrap.AS4(1, first, second):                           msgkey.ContainerMultipleDocuments,
		testwrap.AS4(1, first, second, "a note"):                 msgkey.ContainerMultipleDocuments,
		testwrap.AS4(1, testwrap.XMLIDocs(1, 2)):                 msgkey.IDocMultipleDocuments,
		testwrap.Mail(1, "", first, testwrap.FacturX(1, second)): msgkey.ContainerMultipleDocuments,
	} {
		before := overSFTP(all.At(msgkey.Version5), text, "")
		require.Empty(t, before.Code)
		require.Equal(t, before, overSFTP(known, text, ""))
		require.Equal(t, before, overSFTP(exempt, text, ""))
		require.Zero(t, parts(known, text))
		require.Equal(t, max(2, strings.Count(text, "application/gzip")), parts(all, text))
		require.EqualValues(t, code, overSFTP(all, text, "").Code)
	}

	for _, deadToday := range []string{testwrap.ZIP(1, first, second), testwrap.XMLIDocs(1, 2)} {
		require.Zero(t, parts(all.At(msgkey.Version5), deadToday))
		require.Equal(t, 2, parts(known, deadToday))
	}
}

func TestAnUnreadableFileDoesNotPassUnderItsPackagesID(t *testing.T) {
	t.Parallel()
	headers := map[string]string{msgkey.HeaderAS2From: "A", msgkey.HeaderMessageID: "<1@a>", split.HeaderBeside: "true"}
	lookup := func(name string, back int) ([]byte, bool) {
		return []byte(headers[name]), back == 0 && headers[name] != ""
	}
	keyed := NewKeyer(splittingSet(t, FormatsAll)).Key(topics.Scope{Tenant: "acme", Flow: "as2"}, []byte("7z\xBC\xAF\x27\x1C"), lookup)
	require.EqualValues(t, msgkey.PayloadArchive, keyed.Code)
}

func TestBareDocumentsAreNotLookedUpUnderVersion6(t *testing.T) {
	t.Parallel()
	set := splittingSet(t, FormatsAll)
	for _, name := range []string{"timed order change", "timed ship notice", "timed UBL"} {
		bare := frozenText(t, name)
		require.Equal(t, overSFTP(set.At(msgkey.Version6), bare, ""), overSFTP(set, bare, ""), name)
		require.Empty(t, typedKey(set, bare).KeyGlobs, name)
		require.Contains(t, typedKey(set, testwrap.Mail(1, "a", bare)).KeyGlobs, ChangedByVersion7, name)
	}
}

// BenchmarkBareDocument alternates between the key versions, so that both meet the same noise.
func BenchmarkBareDocument(b *testing.B) {
	set := splittingSet(b, FormatsAll)
	scope := topics.Scope{Tenant: "acme", Flow: "sftp"}
	for _, name := range []string{"timed order change", "timed ship notice", "timed UBL"} {
		value := []byte(frozenText(b, name))
		b.Run(name, func(b *testing.B) {
			fastest := [...]time.Duration{time.Hour, time.Hour}
			for b.Loop() {
				for i, s := range []*Set{set.At(msgkey.Version5), set} {
					flow, _ := s.Flow(scope.String())
					start := time.Now()
					for range 20 {
						flow.Cut(value, nil)
						NewKeyer(s).Key(scope, value, nil)
					}
					fastest[i] = min(fastest[i], time.Since(start))
				}
			}
			b.ReportMetric(float64(fastest[0])/20, "v5-ns/record")
			b.ReportMetric(float64(fastest[1])/float64(fastest[0]), "current/v5")
		})
	}
}

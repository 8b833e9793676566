package intake

import (
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/smallstep/pkcs7"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/config"
	"dedupledger/internal/keys/decode"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
	"dedupledger/topics"
)

const twoInvoices = "UNB+UNOC:3+A+B+261201:0815+7'UNH+1+INVOIC'BGM+380+R1'UNT+3+1'UNH+2+INVOIC'BGM+380+R2'UNT+3+2'UNZ+2+7'"

// emptyLedger has no live key.
type emptyLedger struct{ err error }

func (l emptyLedger) Live(_ context.Context, keys []ledger.LiveKey) ([]ledger.LiveRow, error) {
	return make([]ledger.LiveRow, len(keys)), l.err
}

func (emptyLedger) SamePayload(context.Context, []ledger.Lookup) ([]int, error) {
	return nil, nil
}

func set[T any](value T) rules.Setting[T] { return rules.Setting[T]{Value: value, Set: true} }

// newPlanner splits the flow acme:edi, with the further settings of r.
func newPlanner(t *testing.T, r rules.Rule, l Ledger) *Planner {
	t.Helper()
	c, _, err := config.Load("", nil, "topics.raw")
	require.NoError(t, err)
	r.Match, r.MessageLevel = set("acme:edi"), set(rules.LevelMessage)
	p := &Planner{MaxRecord: c.Topics.MaxRecordBytes, Ledger: l}
	p.Rules, err = rules.New([]rules.Rule{r}, true)
	require.NoError(t, err)
	p.Router, err = c.Router()
	require.NoError(t, err)
	return p
}

func fileOf(scope string) *kgo.Record {
	return &kgo.Record{Topic: "raw-ingest.edi", Key: []byte(scope), Value: []byte(twoInvoices), Headers: []kgo.RecordHeader{
		header("dedup-key", "edifact:A/B/7"), header("Message-ID", "<1@a>"), header("AS2-From", "A"), header("Idempotency-Key", "k"), header("X-Client-Id", "c"),
		header("sftp-account", "a"), header("sftp-filename", "f"), header("Split-Part", "1 of 1"),
	}}
}

func TestPartsShareNoKey(t *testing.T) {
	t.Parallel()
	for _, extractor := range []string{"header", "as2", "rest", "sftp", "record_key", "content", "document"} {
		for want, r := range map[int]rules.Rule{
			2: {Extractors: set([]string{extractor}), WithDate: set(true)},
			4: {Extractors: set([]string{"edifact"}), Aliases: set([]string{extractor})},
		} {
			p := newPlanner(t, r, emptyLedger{})
			f, err := p.Plan(t.Context(), fileOf("acme:edi"), "intake/0/0")
			require.NoError(t, err)
			var keys []string
			for part := range f.Records() {
				keyed := rules.NewKeyer(p.Rules).Key(f.scope, part.Value, decode.Headers(topics.Input{}, part))
				keys = append(append(keys, keyed.Key.Key), keyed.Aliases...)
			}
			slices.Sort(keys)
			require.Len(t, slices.Compact(keys), want, extractor)
		}
	}
}

func TestOtherFlowsStayWhole(t *testing.T) {
	t.Parallel()
	for _, scope := range []string{"acme:other", "no scope"} {
		f, err := newPlanner(t, rules.Rule{}, emptyLedger{}).Plan(t.Context(), fileOf(scope), "intake/0/0")
		require.NoError(t, err)
		records := slices.Collect(f.Records())
		require.Len(t, records, 1)
		require.Equal(t, twoInvoices, string(records[0].Value))
	}
}

func TestTheWaitForARestoredLedgerEnds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := newPlanner(t, rules.Rule{}, emptyLedger{ledger.ErrBehind})
		_, err := p.Plan(t.Context(), fileOf("acme:edi"), "intake/0/0")
		require.ErrorIs(t, err, ledger.ErrBehind)
		<-time.After(recoveryWait + time.Second)
		f, err := p.Plan(t.Context(), fileOf("acme:edi"), "intake/0/0")
		require.NoError(t, err)
		require.Len(t, slices.Collect(f.Records()), 2)
	})
}

func gzipped(t *testing.T, content string) string {
	t.Helper()
	var packed strings.Builder
	w, err := gzip.NewWriterLevel(&packed, gzip.BestSpeed)
	require.NoError(t, err)
	_, err = io.WriteString(w, content)
	require.NoError(t, errors.Join(err, w.Close()))
	return packed.String()
}

func recordsOf(t *testing.T, value, contentType string) []*kgo.Record {
	t.Helper()
	rec := fileOf("acme:edi")
	rec.Value, rec.Headers = []byte(value), []kgo.RecordHeader{header("Content-Type", contentType)}
	f, err := newPlanner(t, rules.Rule{}, emptyLedger{}).Plan(t.Context(), rec, "intake/0/0")
	require.NoError(t, err)
	return slices.Collect(f.Records())
}

func TestPackedBatchesAreSplit(t *testing.T) {
	t.Parallel()
	const entity, signedType = "Content-Type: application/edifact\r\n\r\n" + twoInvoices, "multipart/signed; boundary=b"
	const signed = "--b\r\n" + entity + "\r\n--b\r\nContent-Type: application/pkcs7-signature\r\n\r\nAAAA\r\n--b--\r\n"
	data, err := pkcs7.NewSignedData([]byte(entity))
	require.NoError(t, err)
	p7m, err := data.Finish()
	require.NoError(t, err)
	plain := recordsOf(t, twoInvoices, "")
	for value, contentType := range map[string]string{
		gzipped(t, twoInvoices): "application/gzip", entity: "", string(p7m): "", gzipped(t, string(p7m)): "",
		"a preamble\r\n" + signed: signedType, "Content-Type: " + signedType + "\r\n\r\n" + signed: "",
	} {
		parts := recordsOf(t, value, contentType)
		require.Len(t, parts, 2, "%q", value)
		for i, part := range parts {
			require.Equal(t, string(plain[i].Value), string(part.Value))
			require.Contains(t, part.Headers, header(split.HeaderSHA256, fmt.Sprintf("%x", sha256.Sum256([]byte(value)))))
			require.NotContains(t, part.Headers, header("Content-Type", contentType))
		}
	}
}

func TestAttachmentsAreSplitOrRefused(t *testing.T) {
	t.Parallel()
	mixed := func(boundary string, parts ...string) string {
		line := "\r\n--" + boundary
		return "Content-Type: multipart/mixed; boundary=" + boundary + "\r\n" + line + "\r\n" + strings.Join(parts, line+"\r\n") + line + "--\r\n"
	}
	const edi, pdf, signature = "Content-Type: application/edifact\r\n\r\n", "\r\n%PDF-1.7", "Content-Type: application/pkcs7-signature\r\n\r\nAAAA"
	plain := recordsOf(t, twoInvoices, "")
	first, second := edi+string(plain[0].Value), edi+string(plain[1].Value)
	packed := "Content-Transfer-Encoding: base64\r\n\r\n" + base64.StdEncoding.EncodeToString([]byte(gzipped(t, twoInvoices)))
	for _, value := range []string{mixed("a", first, second), mixed("a", "\r\n", packed), mixed("a", mixed("b", first, second), signature)} {
		parts := recordsOf(t, value, "")
		require.Len(t, parts, 2, value)
		for i, part := range parts {
			require.Equal(t, string(plain[i].Value), string(part.Value))
		}
	}
	for value, refused := range map[string]bool{
		mixed("a", packed, pdf): true, mixed("a", pdf, first, second): true, strings.TrimSuffix(mixed("a", packed, first), "--a--\r\n"): true,
		mixed("a", first, pdf): false, mixed("a", pdf, pdf): false,
	} {
		records := recordsOf(t, value, "")
		require.Len(t, records, 1)
		require.Equal(t, value, string(records[0].Value))
		code, _ := topics.Last(records[0].Headers, split.HeaderRefused)
		require.Equal(t, map[bool]string{true: split.CodeAttachments}[refused], string(code), value)
	}
}

func TestAnArchiveThatCannotBeOpenedIsRefused(t *testing.T) {
	t.Parallel()
	for code, value := range map[string]string{
		"container.too_large": strings.Repeat(gzipped(t, strings.Repeat(" ", 1<<20)), 1000), "gzip.broken": gzipped(t, twoInvoices)[:40],
	} {
		records := recordsOf(t, value, "")
		require.Len(t, records, 1)
		require.Contains(t, records[0].Headers, header(split.HeaderRefused, code))
	}
}

func TestARedrivenSingleMessageKeepsItsHeaders(t *testing.T) {
	t.Parallel()
	require.Equal(t, []kgo.RecordHeader{header("Content-Type", "application/json")}, recordsOf(t, "{}", "application/json")[0].Headers)
}

package integration

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

func cameAs(m message, scope, header, name string) message {
	m.Key, m.Headers = scope, []kgo.RecordHeader{{Key: header, Value: []byte(name)}}
	return m
}

// namedCopies are an invoice, its resend, a forgery on another channel, and two dead letters.
func namedCopies() []message {
	invoice := invoicePayableTo("DE89370400440532013000")
	return []message{
		cameAs(invoice, "acme:edi", "dedup-file-name", "in/März 1.edi"),
		cameAs(invoice, "acme:edi", "CamelFileName", "again.edi"),
		cameAs(invoicePayableTo("GB82WEST12345698765432"), "acme:rest", "Message-ID", "<77@partner>"),
		cameAs(cutOrder("", "2"), "acme:edi", "sftp-filename", "=<b>|\x00\x1b\u202e/cut.edi"),
		cameAs(cutOrder("", "3"), "", "filename", strings.Repeat("\xff", 9000)+"/lost.edi"),
	}
}

//suite:full
func TestEachCopySaysWhereItCameFrom(t *testing.T) {
	t.Parallel()
	h := newRejectingHub(t)
	at := h.feed(t, append(namedCopies(), cameAs(invoiceIn(2, "08", "RE/2026/42", "5"), "acme:edi", "filename", "again.edi"))...)
	h.awaitSQL(t, `select max(w_offset) = 6 from dedup_position`)
	require.Equal(t, "in/März 1.edi", header(h.committed(t, h.clean[0])[0], "dedup-file-name"))
	for command, want := range map[string]string{
		"search märz*":            `acme:edi .* delivered +in/März 1.edi`,
		"search again.edi":        `SEEN +acme:edi .* again.edi`,
		"search <77@partner>":     `DRIFT +acme:rest .* 77@partner`,
		"search lost.edi":         `INVALID .* ÿ{191}/lost.edi`,
		"review":                  `(?s)acme:rest .* 77@partner.*=<b>\|⟨U\+0000⟩⟨U\+001B⟩⟨U\+202E⟩/cut.edi`,
		"explain INV-7":           `(?s)Advice: .*Channel: edi.*März 1.edi.*again.edi.*Channel: rest.*77@partner`,
		"explain INV-7 -o html":   `(?s)edi, rest.*März 1.edi.*again.edi.*Channel: rest.*77@partner`,
		"explain RE/2026/42":      at[5].String(),
		"explain cut.edi":         `edifact.no_unz.*cut.edi`,
		"explain cut.edi -o html": `=&lt;b&gt;.*cut.edi`,
	} {
		printed := h.as("maria", 0, strings.Fields(command)...)
		require.Regexp(t, want, printed, command)
		require.NotContains(t, printed, "_documents", command)
	}
	require.Contains(t, h.as("maria", 1, "explain", "INV-8"), "no message")
	choices := strings.Split(strings.TrimSpace(h.as("maria", 1, "explain", "again.edi")), "\n")[1:]
	require.Len(t, choices, 2)
	h.shows("again.edi", strings.Fields("explain "+choices[0])...)
	h.as("maria", 0, strings.Fields("reopen --dry-run --reason test "+choices[0])...)
}

//suite:full
func TestNamesAreRecovered(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1, Hub: true})
	f := b.start(t, 0)
	b.ingest(t, cameAs(order("", "1", 5), "acme:edifact", "dedup-file-name", "a"), cameAs(order("", "1", 5), "acme:sftp", "dedup-file-name", "b"),
		cameAs(cutOrder("", "2"), "acme:sftp", "dedup-file-name", "c"))
	b.check(t)
	const stored = `select coalesce(string_agg(n, ' ' order by n), '') = 'a b c' from (select source_name from dedup_ledger union all select source_name from dedup_sighting) x (n)`
	b.awaitSQL(t, stored)
	f.term(t)
	require.Equal(t, 1, ask[int](t, b, `with l as (delete from dedup_ledger), s as (delete from dedup_sighting)
		update dedup_position set seq = 0, d_offset = 0, w_offset = 0, outputs = '{}' where not intake returning 1`))
	b.start(t, 0)
	b.awaitSQL(t, stored)
}

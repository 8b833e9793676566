package doctype

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/dev/testwrap"
)

const declared = `
- name: bill
  root: [Bill, Stamped]
  class: money
  issuer: /*/From/@vat | /*/From
  series: /*/Series
  number: /Bill/No | /Stamped/*/No
  date: /*/Date
- {name: note, root: Note, namespace: "http://example.com/note/v2", class: once}
- {name: note-3, root: Note, namespace: "http://example.com/note/v3", class: once}
- {name: order, members: [kind=order, id], class: versions, number: /id, change: [/state=changed, /revision]}
- {name: rows, members: /*/a~1b, class: money, number: [/0/kind, /*/a~1b]}
- {name: stock, starts_with: ["item;stock", "Größe;", "{1:F01"], class: state}
- {name: prices, starts_with: "item;stock;price", class: state}
`

func utf16(text string) string {
	encoded, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(text)
	return encoded
}

func inSBDH(document string) string {
	return `<h:StandardBusinessDocument xmlns:h="http://www.unece.org/cefact/namespaces/StandardBusinessDocumentHeader">` +
		`<h:StandardBusinessDocumentHeader><h:HeaderVersion>1.0</h:HeaderVersion></h:StandardBusinessDocumentHeader>` +
		document + `</h:StandardBusinessDocument>`
}

// readings has what each file is under the declared types.
func readings() map[string]string {
	const bill, key = "<Bill><From>Müller</From><No>7</No></Bill>", "document:M%C3%BCller/-/bill/7//9"
	all := map[string]string{
		`<x:Bill xmlns:x="urn:x"><x:From x:vat="DE1">A</x:From><No> 7&#47;<![CDATA[b]]> </No></x:Bill>`: "document:DE1/-/bill/7%2Fb//9",

		`<Bill><From>A</From><Series>S</Series><No>7</No><Date>2.11.2026</Date></Bill>`: "document:A/-/bill:S/7/2026/9",
		`<Bill><From vat="ATU00000000">A</From><No>7</No><No>7</No></Bill>`:             "document:A/-/bill/7//9",
		`<Stamped><From>A</From><Bill><No>7</No></Bill></Stamped>`:                      "document:A/-/bill/7//9",

		`<Bill><From>A</From><Line><No>7</No></Line></Bill>`: "lacks number",
		`<Bill><From>A</From><No>N/A</No></Bill>`:            "lacks number",
		`<Bill><From/><No>7</No></Bill>`:                     "lacks issuer",
		`<Bill><From>A</From><No>7</No><No>8</No></Bill>`:    "several",
		`<Bill><From>A</From><No>7</No>`:                     "",

		`<Note xmlns="http://example.com/note/1.1/"/>`:       "note",
		`<Note xmlns="http://example.com/note/v3"/>`:         "note-3",
		`<Note xmlns="http://example.com/other/v2"/>`:        "",
		`<Document xmlns="ISO:camt.053.001.02:APC:STUZZA"/>`: "camt.053",
		`<Document xmlns="urn:xsd:camt.056.001.02"/>`:        "",

		`{"id": 7, "kind": "order", "revision": 0}`:      "document:order/-/order/7//any",
		`{"id": "7", "kind": "order", "revision": 2}`:    "document:order/-/order/7//any declared",
		`{"id": 7, "kind": "order", "state": "changed"}`: "document:order/-/order/7//any declared",
		`{"id": null, "kind": "order"}`:                  "lacks number",
		`{"id": 7, "kind": "quote"}`:                     "",
		`{"id": 7, "kind": "order"`:                      "",
		`[{"kind": "x", "a\/b": 1}, {"a/b": 1}]`:         "document:rows/-/rows:x/1//9",
		`[{"kind": "x", "a/b": 1}, {"a/b": 2}]`:          "several",

		"item;stock\n1;2":         "stock",
		"\uFEFFitem;stock\r\n1;2": "stock",
		utf16("Größe;Menge"):      "stock",
		"Gr\xF6\xDFe;Menge":       "stock",
		"{1:F01BANK}":             "stock",
		"item;stock;price\n":      "prices",
		"item;":                   "",
	}

	latin1 := `<?xml version="1.0" encoding="ISO-8859-1"?>` + strings.ReplaceAll(bill, "ü", "\xFC")
	for _, same := range []string{bill, "\uFEFF" + bill, utf16(bill), latin1, inSBDH(bill), `<!DOCTYPE Bill SYSTEM "b.dtd">` + bill} {
		all[same] = key
	}
	all[strings.ReplaceAll(bill, "ü", "u\u0308")] = key
	all[inSBDH(bill+strings.ReplaceAll(bill, "7", "8"))] = "several"
	all[inSBDH(bill+"<Other/>")] = ""
	return all
}

func summary(d *Document) string {
	switch {
	case d == nil:
		return ""
	case d.Several:
		return "several"
	case d.Lacks != "":
		return "lacks " + d.Lacks
	case !d.Type.Numbered():
		return d.Type.Name
	}

	id := d.Identity(d.Type.Class)
	if id.Declared {
		return id.Key + " declared"
	}
	return id.Key
}

func TestRead(t *testing.T) {
	t.Parallel()
	c := catalogOf(t, declared)
	for file, want := range readings() {
		require.Equal(t, want, summary(c.Read([]byte(file))), file)
	}
}

func TestYearOf(t *testing.T) {
	t.Parallel()
	for _, date := range []string{"2026", "2026-11-02T09:30:00Z", "20261102", "20261102093000", "11/02/2026", "Mon, 2 Nov 2026 09:30"} {
		require.Equal(t, "2026", yearOf(date), date)
	}
	for _, date := range []string{"", "261102", "1793611800", "20112026", "00000000"} {
		require.Empty(t, yearOf(date), date)
	}
}

func TestFlatAndXMLIDocInvoicesHaveOneKey(t *testing.T) {
	t.Parallel()
	const control = "idoc:SAPP01:TARN:100/ORLUNE/INVOIC/1/T"
	const xml = `<INVOIC02><IDOC><E1EDK01><BSART>CRME</BSART><BELNR>9001</BELNR></E1EDK01>` +
		`<E1EDKA1><PARVW>RE</PARVW><PARTN>5</PARTN></E1EDKA1><E1EDKA1><PARVW>RS</PARVW><PARTN>1000</PARTN></E1EDKA1>` +
		`<E1EDK02><QUALF>001</QUALF><DATUM>20251230</DATUM></E1EDK02><E1EDK02><QUALF>009</QUALF><DATUM>20260102</DATUM></E1EDK02>` +
		`</IDOC></INVOIC02>`

	lines := fmt.Sprintf("%-524s", "EDI_DC40")
	blocks := lines
	for _, segment := range [][2]string{
		{"E2EDK01005", fmt.Sprintf("%-79sCRME0000009001", "    EUR")},
		{"E2EDKA1003", fmt.Sprintf("%-37sMüller", "RE 5")},
		{"E2EDKA1003", "RS 0000001000"},
		{"E2EDK02", fmt.Sprintf("%-44s20251230", "001PO-1")},
		{"E2EDK02", fmt.Sprintf("%-44s20260102", "0099001")},
	} {
		lines += fmt.Sprintf("\r\n%-63s%s", segment[0], segment[1])
		blocks += fmt.Sprintf("%-63s%-1000s", segment[0], segment[1])
	}

	for _, file := range []string{xml, lines, utf16(lines), blocks, strings.ReplaceAll(blocks, "ü", "\xFC")} {
		got := summary(ReadIDoc([]byte(file), control))
		require.Equal(t, "document:SAPP01:TARN:100/ORLUNE/idoc-invoic:CRME/9001/2026/9@1000/T", got)
	}
	require.Nil(t, ReadIDoc([]byte(xml), strings.ReplaceAll(control, "INVOIC", "ORDERS")))
	require.Nil(t, ReadIDoc([]byte(strings.ReplaceAll(xml, "9001", "/")), control))
}

// The API and the import must accept every key as it is.
func FuzzRead(f *testing.F) {
	c := catalogOf(f, declared)
	for file := range readings() {
		f.Add([]byte(file))
	}
	f.Add([]byte(testwrap.NACHA(1, 5)))
	f.Add([]byte(testwrap.IDocInvoice("", "A")))

	f.Fuzz(func(t *testing.T, file []byte) {
		if text := string(file[:min(len(file), 50)]); text != "" {
			require.Equal(t, msgkey.Encode("x", msgkey.Field{text}), "x:"+docalias.Field(text))
		}

		if o := OutlineOf(file); o != nil && o.Root() != "" {
			suggested := catalogOf(t, o.Suggest(o.Name()))
			require.NotNil(t, suggested.Named(o.Name()))
		}

		for _, d := range []*Document{c.Read(file), ReadIDoc(file, "idoc:A/B/INVOIC/1")} {
			if !docalias.Is(summary(d)) {
				continue
			}
			key := msgkey.Version6.Shorten(d.Identity(d.Type.Class).Key)
			explicit, _ := msgkey.Version6.Explicit([]byte(key))
			require.Equal(t, key, explicit)
		}
	})
}

func FuzzDeclaration(f *testing.F) {
	f.Add(declared)
	f.Add(string(builtin6))

	f.Fuzz(func(t *testing.T, text string) {
		types, problems := compileText(text)
		for _, p := range problems {
			require.Equal(t, "dedup.yaml", p.At.Name)
		}
		if len(problems) > 0 {
			return
		}

		c := NewCatalog(types)
		for file := range readings() {
			if a, numbered := docalias.Parse(summary(c.Read([]byte(file)))); numbered {
				require.NotEmpty(t, a.Numbers())
			}
		}
	})
}

package rules

import (
	"archive/zip"
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/base/setting/yamlfile"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/doctype"
	"dedupledger/ledger"
	"dedupledger/topics"
)

func presetWithTypes(t testing.TB, text string) Preset {
	t.Helper()
	f := yamlfile.File{Name: "dedup.yaml"}
	p := Preset{Hub: true, Channels: []string{"as2", "sftp"}, Types: doctype.Parse(&f, f.Top([]byte(text)))}
	require.Empty(t, f.Problems)
	return p
}

func setWithTypes(t testing.TB, text string, flows ...Rule) *Set {
	t.Helper()
	for i := range flows {
		flows[i].Match = builtin("*:*")
	}
	set, err := presetWithTypes(t, text).New(flows, true)
	require.NoError(t, err)
	return set
}

func typedKey(set *Set, value string) ledger.Keyed {
	return NewKeyer(set).Key(topics.Scope{Tenant: "acme", Flow: "sftp"}, []byte(value), nil)
}

// typeSample returns a file that has 09:30 wherever a resend may differ, and the amount 119.00.
func typeSample(t testing.TB, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", "types", name+".xml"))
	require.NoError(t, err)
	return string(text)
}

func storedForm(k ledger.Keyed) string {
	return fmt.Sprintf("%s%s %v %s %.8x", k.Code, k.Key.Key, k.Aliases, k.HashMode, k.CanonicalSHA256)
}

func builtinTypeNames() []string {
	names := []string{doctype.IDocInvoice}
	for _, t := range doctype.BuiltinAt(msgkey.Version6) {
		names = append(names, t.Name)
	}
	return names
}

func zipOfTexts(t *testing.T, files ...string) string {
	t.Helper()
	var b bytes.Buffer
	archive := zip.NewWriter(&b)
	for i, text := range files {
		w, err := archive.Create(fmt.Sprint(i))
		require.NoError(t, err)
		fmt.Fprint(w, text)
	}
	require.NoError(t, archive.Close())
	return b.String()
}

// Ledgers store these, so they must never change.
func TestFrozenKeysOfBuiltinTypes(t *testing.T) {
	t.Parallel()
	set := setWithTypes(t, "[]").At(msgkey.Version6)

	var got strings.Builder
	var declarations KeyRules
	for _, name := range builtinTypeNames() {
		fmt.Fprintln(&got, name, storedForm(typedKey(set, typeSample(t, name))))
	}
	for _, builtin := range doctype.BuiltinAt(msgkey.Version6) {
		declarations = append(declarations, typeRule(builtin.Declaration))
	}
	fmt.Fprintln(&got, "declarations", declarations.Fingerprint())

	want, err := os.ReadFile("testdata/types/frozen-keys.txt")
	require.NoError(t, err)
	require.Equal(t, string(want), got.String())
}

func TestBuiltinTypesTellResendsFromChanges(t *testing.T) {
	t.Parallel()
	const sbdh = `<h:StandardBusinessDocument xmlns:h="http://www.unece.org/cefact/namespaces/StandardBusinessDocumentHeader">` +
		`<h:StandardBusinessDocumentHeader><h:Sender><h:Identifier>A</h:Identifier></h:Sender><h:DocumentIdentification>` +
		`<h:InstanceIdentifier>1</h:InstanceIdentifier></h:DocumentIdentification></h:StandardBusinessDocumentHeader>%s</h:StandardBusinessDocument>`
	set := setWithTypes(t, "[]")

	for _, name := range builtinTypeNames() {
		t.Run(name, func(t *testing.T) {
			file := typeSample(t, name)
			first := typedKey(set, file)
			require.Equal(t, "acme:_documents", first.Key.Scope)
			require.NotEqual(t, first.Key.Key, typedKey(set.At(msgkey.Version5), file).Key.Key)

			_, again, _ := strings.Cut(strings.NewReplacer("09:30", "10:15", "\n", "\r\n\t").Replace(file), "?>")
			for _, resend := range []string{again, fmt.Sprintf(sbdh, again), zipOfTexts(t, again)} {
				require.Equal(t, storedForm(first), storedForm(typedKey(set, resend)))
			}
			require.NotEqual(t, first.CanonicalSHA256, typedKey(set, zipOfTexts(t, file, "a note")).CanonicalSHA256)

			changed := typedKey(set, strings.ReplaceAll(file, "119.00", "120.00"))
			isMoney := set.Types("acme:sftp").Named(name).Class == doctype.Money
			require.NotEqual(t, first.CanonicalSHA256, changed.CanonicalSHA256)
			require.Equal(t, isMoney, changed.Key == first.Key)
			require.Equal(t, isMoney, first.Key.Window == moneyWindow)

			flow, _ := set.Flow("acme:sftp")
			if ledger.HasNumber(first.Key.Key) {
				require.Equal(t, first.Key, flow.Imported(first.Key.Key))
			}
		})
	}
}

const billType = "- {name: bill, root: Bill, class: money, issuer: /Bill/From, number: /Bill/No, date: /Bill/Date, ignore: /Bill/At}\n"

func TestAFileWithoutOneNumberIsNoDocument(t *testing.T) {
	t.Parallel()
	set := setWithTypes(t, billType)
	for _, file := range []string{"<Bill><From>A</From></Bill>", "<Bill><No>1</No></Bill>", "<Bill><From>A</From><No>1</No>"} {
		require.Equal(t, typedKey(setWithTypes(t, "[]"), file), typedKey(set, file))
	}

	const lot = "<Bill><From>A</From><No>1</No><No>2</No></Bill>"
	for _, file := range []string{lot, zipOfTexts(t, lot)} {
		require.EqualValues(t, msgkey.DocumentMultipleDocuments, typedKey(set, file).Code)
	}
}

func TestTheRulesOfAFlowApplyToTypes(t *testing.T) {
	t.Parallel()
	const bill = "<Bill><From>A</From><No>1</No><Date>2026-11-02</Date><At>x</At><Run>x</Run></Bill>"
	pain := typeSample(t, "pain.001")

	moved := setWithTypes(t, billType, Rule{Key: builtin("document:A/*"), DocumentClasses: builtin([]string{"bill=once"})})
	require.Regexp(t, `^document:A/-/bill/1:\w{32}//9$`, typedKey(moved, bill).Key.Key)
	require.Equal(t, "document:B/-/bill/1/2026/9", typedKey(moved, strings.Replace(bill, ">A<", ">B<", 1)).Key.Key)

	undated := setWithTypes(t, billType, Rule{InvoiceDate: builtin("none")})
	require.Equal(t, "document:A/-/bill/1//9", typedKey(undated, bill).Key.Key)

	ignoring := setWithTypes(t, billType, Rule{HashIgnore: builtin([]string{"/Bill/Run"})})
	require.Equal(t, storedForm(typedKey(ignoring, bill)), storedForm(typedKey(ignoring, strings.ReplaceAll(bill, "x", "y"))))

	ownPaths := setWithTypes(t, "[]", Rule{XMLPaths: builtin([]string{"/Document/CstmrCdtTrfInitn/GrpHdr/MsgId"})})
	require.Equal(t, "xml:Document/RUN-41", typedKey(ownPaths, pain).Key.Key)
	require.Contains(t, typedKey(ownPaths, typeSample(t, "pain.008")).Key.Key, "/pain.008/")
}

func TestATypeCanBeLimitedToTenants(t *testing.T) {
	t.Parallel()
	set := setWithTypes(t, `[{name: note, root: Note, class: once, match: "{acme,birch}:*"}]`)
	for tenant, has := range map[string]bool{"acme": true, "cedar": false} {
		flow, _ := set.Flow(tenant + ":as2")
		require.Equal(t, has, flow.hasType([]byte("<Note/>")))
		require.Equal(t, has, set.Types(tenant+":as2").Named("note") != nil)
	}

	require.Equal(t, "acme:*", set.KeyRules().OfTenant("acme", time.Time{}).types()[0].Value("match"))
	require.Empty(t, set.KeyRules().OfTenant("cedar", time.Time{}).types())
}

func TestTypesThatCannotApplyAreRefused(t *testing.T) {
	t.Parallel()
	_, err := presetWithTypes(t, "- name: note\n  root: Note\n  class: once\n  match: acme").New(nil, true)
	require.ErrorContains(t, err, "dedup.yaml:4: document_types[0].match")

	p := presetWithTypes(t, billType)
	_, err = p.New([]Rule{{Match: builtin("*:*"), DocumentClasses: builtin([]string{"camt.053=money"})}}, true)
	require.ErrorContains(t, err, "once or state")

	p.Hub = false
	_, err = p.New(nil, true)
	require.ErrorContains(t, err, "preset: hub")
}

func TestAFinvoiceIsReadBehindItsFrame(t *testing.T) {
	t.Parallel()
	framed := func(id int, invoice string) string {
		const frame = `<S:Envelope xmlns:S="http://schemas.xmlsoap.org/soap/envelope/" ` +
			`xmlns:eb="http://www.oasis-open.org/committees/ebxml-msg/schema/msg-header-2_0.xsd">` +
			`<S:Header><eb:MessageHeader><eb:MessageId>%d</eb:MessageId></eb:MessageHeader></S:Header>` +
			`<S:Body><eb:Manifest><eb:Reference href="%[1]d"/></eb:Manifest></S:Body></S:Envelope>`
		return fmt.Sprintf(frame, id) + "\r\n" + strings.TrimSpace(invoice)
	}
	set := splittingSet(t, FormatsAll)
	invoice := strings.Replace(typeSample(t, "finvoice"), " ?>", ` encoding="ISO-8859-15"?><!DOCTYPE Finvoice SYSTEM "Finvoice.dtd">`, 1)
	invoice = strings.Replace(invoice, "</Finvoice>", "<Note>\xA4</Note></Finvoice>", 1)
	first := framed(1, invoice)
	second := framed(2, strings.Replace(invoice, "<InvoiceNumber>", "<InvoiceNumber>2", 1))

	require.Contains(t, typedKey(set, first).Key.Key, "/finvoice")
	require.Equal(t, storedForm(typedKey(set, invoice)), storedForm(typedKey(set, first+"\n")))

	flow, _ := set.Flow("acme:sftp")
	cut := flow.Cut([]byte(first+"\n"+second), nil)
	require.Equal(t, 2, cut.Len())
	require.Equal(t, []string{first, second}, []string{string(cut.Part(0)), string(cut.Part(1))})

	for _, cutOff := range []string{first[:len(first)-20], first + second[:len(second)-20], first + framed(2, ""), framed(1, "")} {
		require.EqualValues(t, msgkey.XMLNotWellFormed, typedKey(set, cutOff).Code)
	}
}

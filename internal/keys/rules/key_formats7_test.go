package rules

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/dev/testwrap"
	"dedupledger/internal/keys/doctype"
	"dedupledger/ledger"
)

func flatIDocInvoice(docnum, account string) string {
	return fmt.Sprintf("EDI_DC40  100%-86s%-63sTARN\n%-30s100%-113[1]s9001\n%-30[5]s100%-30[1]s%[4]s\n",
		docnum, "INVOIC", "E2EDK01005", account, "E2EDK28")
}

// Ledgers store these, so they must never change.
func TestFrozenKeysOfVersion7(t *testing.T) {
	t.Parallel()
	set := setWithTypes(t, "[]").At(msgkey.Version7)

	var got strings.Builder
	for _, file := range []string{
		testwrap.Pain(1, "A"), testwrap.NACHA(1, 5), testwrap.IDocInvoice("", "A"), flatIDocInvoice("", "A"), testwrap.FlatIDocs("\n", 0),
	} {
		fmt.Fprintln(&got, storedForm(typedKey(set, file)))
	}
	var declarations KeyRules
	for _, builtin := range doctype.BuiltinAt(msgkey.Version7) {
		declarations = append(declarations, typeRule(builtin.Declaration))
	}
	fmt.Fprintln(&got, "declarations", declarations.Fingerprint())

	want, err := os.ReadFile("testdata/types/frozen-keys-7.txt")
	require.NoError(t, err)
	require.Equal(t, string(want), got.String())
}

func TestARegeneratedPaymentFileMeetsItsOriginal(t *testing.T) {
	t.Parallel()
	set := splittingSet(t, FormatsAll)
	asDebit := strings.NewReplacer("pain.001", "pain.008", "CdtTrfTxInf", "DrctDbtTxInf")
	for name, write := range map[string]func(run, payments int) string{
		"pain.001": func(run, payments int) string { return testwrap.Pain(run, fmt.Sprint(payments)) },
		"pain.008": func(run, payments int) string { return asDebit.Replace(testwrap.Pain(run, fmt.Sprint(payments))) },
		"NACHA":    testwrap.NACHA,
	} {
		first, again, next := typedKey(set, write(1, 5)), typedKey(set, write(2, 5)), typedKey(set, write(3, 12))
		require.Len(t, first.Aliases, 1, name)
		require.Equal(t, moneyWindow, first.Key.Window, name)
		require.Equal(t, first.Aliases, again.Aliases, name)
		require.NotEqual(t, first.CanonicalSHA256, again.CanonicalSHA256, "%s needs a review", name)
		require.NotEqual(t, first.Aliases, next.Aliases, name)
		require.NotEqual(t, first.Key, next.Key, name)
		require.NotEqual(t, first.Aliases, typedKey(set.At(msgkey.Version6), write(1, 5)).Aliases, name)
	}

	half := testwrap.NACHA(1, 5)[:285]
	for _, file := range []string{half, testwrap.ZIP(1, half), testwrap.AS4(1, half)} {
		require.EqualValues(t, msgkey.NACHANoTrailer, typedKey(set, file).Code)
	}
}

func TestAnIDocNeedsNoDOCNUM(t *testing.T) {
	t.Parallel()
	set := splittingSet(t, FormatsAll)
	for _, write := range []func(docnum, account string) string{testwrap.IDocInvoice, flatIDocInvoice} {
		numbered := typedKey(set, write("0000000000000007", "A"))
		for _, docnum := range []string{"", "0000000000000000"} {
			file := write(docnum, "A")
			for _, sent := range []string{file, testwrap.Mail(1, "", file), testwrap.ZIP(1, file), testwrap.SBDH(1, file)} {
				require.Equal(t, storedForm(numbered), storedForm(typedKey(set, sent)))
				require.NotEqual(t, numbered.Key, typedKey(set.At(msgkey.Version6), sent).Key)
			}

			changed := typedKey(set, write(docnum, "B"))
			require.Equal(t, numbered.Key, changed.Key)
			require.NotEqual(t, numbered.CanonicalSHA256, changed.CanonicalSHA256)
		}
	}

	const createdAt = 378
	order := testwrap.FlatIDocs("\n", 0)
	later := order[:createdAt] + "20261102" + order[createdAt+8:]
	require.Empty(t, typedKey(set, order).Code)
	require.Equal(t, storedForm(typedKey(set, order)), storedForm(typedKey(set, later)))
}

// wrappersOfVersion7 puts a file into each that can hold it.
func wrappersOfVersion7(file string) map[string]string {
	entity := "Content-Type: application/pkcs7-mime; smime-type=compressed-data\r\n\r\n" + testwrap.Compressed(1, file)
	all := map[string]string{
		"tar":                testwrap.Tar(1, file),
		"tar.gz":             testwrap.Gzip(1, testwrap.Tar(2, file)),
		"PK00":               "PK00" + testwrap.ZIP(1, file),
		"one volume":         "PK\x07\x08" + testwrap.ZIP(1, file),
		"compressed":         testwrap.Compressed(1, file),
		"compressed entity":  entity,
		"compressed, signed": mixed(entity, "Content-Type: application/pkcs7-signature\r\n\r\nAAAA"),
	}
	if strings.HasPrefix(file, "<") {
		all["PDF"] = testwrap.PDFWith(1, file)
	}
	if strings.HasPrefix(file, "<Document") {
		all["AppHdr"] = testwrap.AppHdr(1, file)
	}
	return all
}

func TestVersion7FindsFilesInMoreWrappers(t *testing.T) {
	t.Parallel()
	set := setWithTypes(t, billType)
	for _, file := range []string{
		testwrap.Invoice(1, "A"), testwrap.Pain(1, "A"), testwrap.NACHA(1, 5), testwrap.IDocInvoice("", "A"), testwrap.IDocInvoice("7", "A"),
		flatIDocInvoice("", "A"), testwrap.FlatIDocs("\n", 0), frozenText(t, "X12"), frozenText(t, "timed order change"),
		"<Bill><From>A</From><No>1</No></Bill>", "item;stock\n4711;12\n",
	} {
		bare := typedKey(set, file)
		require.Empty(t, bare.Code, file)
		require.NotEqual(t, ledger.HashRaw, bare.HashMode, file)
		for name, wrapped := range wrappersOfVersion7(file) {
			for _, sent := range []string{wrapped, testwrap.Mail(1, "", wrapped), testwrap.AS4(1, wrapped)} {
				require.Equal(t, storedForm(bare), storedForm(typedKey(set, sent)), "%s: %s", name, file)
			}
			require.NotEqual(t, bare.Key, typedKey(set.At(msgkey.Version6), wrapped).Key, "%s: %s", name, file)
		}
	}
}

func TestVersion7SplitsLots(t *testing.T) {
	t.Parallel()
	set := splittingSet(t, FormatsAll)
	now, _ := set.Flow("acme:sftp")
	before, _ := set.At(msgkey.Version6).Flow("acme:sftp")
	lot := testwrap.Lot(1, 2)
	for _, file := range []string{lot, testwrap.ZIP(1, lot), testwrap.Tar(1, lot), testwrap.Compressed(1, lot)} {
		require.Zero(t, before.Cut([]byte(file), nil).Len())
		cut := now.Cut([]byte(file), nil)
		require.Equal(t, 2, cut.Len())
		require.Equal(t, testwrap.Lot(2), string(cut.Part(1)))
	}
}

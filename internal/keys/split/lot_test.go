package split_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/dev/testwrap"
	"dedupledger/internal/keys/split"
	"dedupledger/internal/keys/xmlspan"
)

func lotEndingWith(element string) string {
	return strings.Replace(testwrap.Lot(1, 2), "\n</p:", element+"\n</p:", 1)
}

func TestEachInvoiceOfALotEqualsTheOneSentAlone(t *testing.T) {
	t.Parallel()
	for name, save := range map[string]func(string) string{
		"plain":      strings.Clone,
		"simplified": strings.NewReplacer("p:FatturaElettronica", "p:FatturaElettronicaSemplificata").Replace,
		"Windows":    func(text string) string { return "\uFEFF" + strings.ReplaceAll(text, "\n", "\r\n") },
		"UTF-16": func(text string) string {
			wide, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(text)
			return wide
		},
	} {
		for _, signature := range []string{"", `<ds:Signature xmlns:ds="urn:ds">x</ds:Signature>`} {
			lot := split.ReadWithLots([]byte(save(lotEndingWith(signature))), false)
			require.Equal(t, 2, lot.Len(), name)
			for i := range 2 {
				require.Equal(t, save(testwrap.Lot(i+1)), string(lot.Part(i)), name)
			}
		}
		require.Zero(t, split.ReadWithLots([]byte(save(testwrap.Lot(1))), false).Len(), name)
	}
}

func TestALotIsRefusedIfItsPartsWouldLackSomething(t *testing.T) {
	t.Parallel()
	whole := testwrap.Lot(1, 2, 3)
	for lot, code := range map[string]msgkey.Code{
		whole[:len(whole)-60]:    msgkey.XMLNotWellFormed,
		whole + whole:            msgkey.XMLNotWellFormed,
		lotEndingWith("<Note/>"): split.CodeMalformed,
	} {
		require.EqualValues(t, code, split.ReadWithLots([]byte(lot), false).Refused())
	}
}

func FuzzLot(f *testing.F) {
	f.Add([]byte(lotEndingWith("<Signature/>")))
	f.Fuzz(func(t *testing.T, file []byte) {
		if root, isXML := xmlspan.Root(file); !isXML || !split.MayBeLot(file, root) || split.ReadAny(file, false).Messages > 0 {
			return
		}

		lot := split.ReadWithLots(file, false)
		for i := range lot.Len() {
			part := lot.Part(i)
			root, _ := xmlspan.Root(part)
			_, _, complete := xmlspan.Children(part, root, split.MaxParts)
			require.True(t, complete)
			require.Zero(t, split.ReadWithLots(part, false).Len())
		}
	})
}

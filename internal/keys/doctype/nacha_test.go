package doctype

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/dev/testwrap"
)

const bankLine = "$$ADD ID=TARN0001 BID='NWFACH12345678'\r\n"

func TestNACHAIsReadHoweverItWasSaved(t *testing.T) {
	t.Parallel()
	identity := func(file string) msgkey.Identity {
		d := NewCatalog(nil).Read([]byte(file))
		require.NotNil(t, d, file)
		require.Empty(t, d.Damage, file)
		return d.Identity(d.Type.Class)
	}
	file := strings.Replace(testwrap.NACHA(1, 5), "STAFF", "STÄFF", 1)
	first := identity(file)

	withLineEnd := func(end string) string { return strings.ReplaceAll(file, "\n", end) }
	for _, saved := range []string{withLineEnd("\r\n") + "\x1A", withLineEnd("\r"), withLineEnd(""), "\uFEFF\n" + file, utf16(file)} {
		require.Equal(t, first, identity(saved))
	}
	for _, sent := range []string{bankLine + file, utf16(bankLine + file), bankLine + bankLine + withLineEnd("") + "\n$$END"} {
		require.Equal(t, first, identity(sent))
		require.Nil(t, NewCatalogAt(msgkey.Version7, nil).Read([]byte(sent)))
	}

	withoutFiller, _, _ := strings.Cut(file, "9999")
	for _, unpadded := range []string{withoutFiller, strings.ReplaceAll(file, "  \n", "\n")} {
		require.Equal(t, first.Key, identity(unpadded).Key)
		require.NotEqual(t, first.Form, identity(unpadded).Form, "the repair of a refused file is no resend")
	}
}

func TestACutOffNACHAFileIsDamaged(t *testing.T) {
	t.Parallel()
	file := testwrap.NACHA(1, 5)
	c := NewCatalog(nil)
	for end := 40; end < 4*(nachaRecord+1)+nachaControlEnd; end++ {
		require.Equal(t, msgkey.NACHANoTrailer, c.Read([]byte(file[:end])).Damage, end)
		require.Equal(t, msgkey.NACHANoTrailer, c.Read([]byte(file+file[:end])).Damage, end)
		require.Equal(t, msgkey.NACHANoTrailer, c.Read([]byte(bankLine+file[:end])).Damage, end)
	}
}

// Each column is changed in turn, so a field that is left out by mistake fails too.
func TestOnlyTheNumbersOfARunAreLeftOutOfTheSecondKey(t *testing.T) {
	t.Parallel()
	lines := strings.SplitAfter(strings.Replace(testwrap.NACHA(1, 5), "STAFF", "STÄFF", 1), "\n")
	for _, addendaType := range []string{"02", "05", "10", "98", "99"} {
		lines = slices.Insert(lines, 3, "7"+addendaType+strings.Repeat("0", 91)+"\n")
	}
	identity := func(lines []string) msgkey.Identity {
		return nachaFile.readNACHA([]byte(strings.Join(lines, ""))).Identity(Money)
	}
	first := identity(lines)

	leftOutFrom := map[string]int{"101": 87, "522": 88, "622": 80, "702": 80, "705": 88, "710": 88, "798": 80, "799": 80, "822": 88, "900": 95}
	for i, line := range lines[:len(leftOutFrom)] {
		for column := 2; column <= nachaRecord; column++ {
			record := []rune(line)
			record[column-1] = '6'
			if string(record) == line {
				record[column-1] = '7'
			}
			changed := identity(slices.Concat(lines[:i], []string{string(record)}, lines[i+1:]))

			isFileID := i == 0 && 24 <= column && column <= 34
			isLeftOut := isFileID || column >= leftOutFrom[line[:3]]
			require.Equal(t, isLeftOut, changed.Body == first.Body, "column %d of %s", column, line)
			namesFile := i == 0 && 4 <= column && column <= 34
			require.Equal(t, namesFile, changed.Key != first.Key, "column %d of %s", column, line)
			require.NotEqual(t, first.Form, changed.Form)
		}
	}
}

func TestOtherFilesThatStartWith101AreNoNACHA(t *testing.T) {
	t.Parallel()
	for _, file := range []string{"101", "101;yarn;12\n102;dye;094101\n", "101 " + strings.Repeat("0", 90) + "\n", bankLine, "$$", bankLine + "101;yarn"} {
		require.Nil(t, NewCatalog(nil).Read([]byte(file)), file)
	}

	c := catalogOf(t, `[{name: own, starts_with: "101 ", class: once}, {name: stock, starts_with: "101;", class: state}]`)
	require.Equal(t, "own", summary(c.Read([]byte(testwrap.NACHA(1, 5)))))
	require.True(t, c.Named("own").TakesFrom(nachaFile, true))
	require.True(t, catalogOf(t, `[{name: sent, starts_with: $$ADD, class: once}]`).Named("sent").TakesFrom(nachaFile, true))
	require.False(t, c.Named("stock").TakesFrom(nachaFile, true))
}

func TestIsPayment(t *testing.T) {
	t.Parallel()
	pain := testwrap.Pain(1, "A")
	order := testwrap.FlatIDocs("\n", 0)
	for _, file := range []string{
		pain, utf16(pain), testwrap.AppHdr(1, strings.Replace(pain, "pain.001", "pacs.008", 1)),
		testwrap.NACHA(1, 5), bankLine + testwrap.NACHA(1, 5), strings.Replace(order, "ORDERS", "PAYEXT", 1),
	} {
		require.True(t, IsPayment([]byte(file)), file)
	}
	for _, file := range []string{"", "101;yarn;12", order, strings.Replace(pain, "pain.001", "pain.002", 1)} {
		require.False(t, IsPayment([]byte(file)), file)
	}
}

// Whatever follows the header, another creation time changes the key and keeps the body.
func FuzzNACHA(f *testing.F) {
	const header = 40
	f.Add(testwrap.NACHA(1, 5)[header:])
	f.Fuzz(func(t *testing.T, rest string) {
		first := nachaFile.readNACHA([]byte(testwrap.NACHA(1, 5)[:header] + rest)).Identity(Once)
		again := nachaFile.readNACHA([]byte(testwrap.NACHA(2, 5)[:header] + rest)).Identity(Once)
		require.NotEqual(t, first.Key, again.Key)
		require.NotEqual(t, first.Form, again.Form)
		require.Equal(t, first.Body, again.Body)
	})
}

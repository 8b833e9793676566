package split_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/split"
	"dedupledger/topics"
)

const (
	unb     = "UNB+UNOC:3+A:14+B:14+261201:0815+7'"
	first   = "UNH+1+INVOIC:D:96A:UN'BGM+380+RE-1+9'UNT+3+1'"
	second  = "UNH+2+INVOIC:D:96A:UN'BGM+380+RE-2+9'UNT+3+2'"
	edifact = unb + first + second + "UNZ+2+7'"

	isa  = "ISA*00*          *00*          *ZZ*ALPHA          *ZZ*HUB            *261201*0815*U*00401*000000101*0*P*>~"
	gs   = "GS*IN*ALPHA*HUB*20261201*0815*5*X*004010~"
	set1 = "ST*810*0001~BIG*20261201*A~SE*3*0001~"
	set2 = "ST*810*0002~BIG*20261201*B~SE*3*0002~"
	x12  = isa + gs + set1 + set2 + "GE*2*5~IEA*1*000000101~"
)

func partsOf(b *split.Batch) (parts []string) {
	for i := range b.Len() {
		parts = append(parts, string(b.Part(i)))
	}
	return parts
}

// draw writes a file and, independently of the splitter, its parts.
func draw(r *rand.Rand) (file string, parts []string) {
	isX12 := r.IntN(2) == 0
	for range 1 + r.IntN(3) {
		end := []string{"", "\n", "\r\n"}[r.IntN(3)]
		spell := strings.NewReplacer("?'", "?'", "'", "'"+end).Replace
		header, trailer, group, groupEnd := unb, "UNZ+%d+7'", "UNG+INVOIC+A+B+261201:0815+%d+UN+D:96A'", "UNE+%d+%d'"
		message, filler := "UNH+%d+INVOIC:D:96A:UN'%sUNT+%d+%[1]d'", []string{"UNS+S'", "FTX+?'UNT?+2?+1?'x'", "NAD+M\xfcller'"}
		groups, grouped := 1+r.IntN(3), true
		switch variant := r.IntN(4); {
		case isX12:
			spell = strings.NewReplacer("~SE*1~", "~SE*1~", "~", []string{"~" + end, "\n", "…"}[r.IntN(3)], "*", []string{"*", "|"}[r.IntN(2)]).Replace
			header, trailer, group, groupEnd = isa, "IEA*%d*000000101~", "GS*IN*A*B*20261201*0815*%d*X*004010~", "GE*%d*%d~"
			message, filler = "ST*810*%04d~%sSE*%d*%04[1]d~", []string{"N1*ST*SE~", "BIN*6*~SE*1~~", "STC*A>1~"}
		case variant < 2:
			groups, grouped = 1, false
		case variant == 2:
			header, spell = "UNA:+.? '"+unb, strings.NewReplacer("?'", "!~", "'", "~"+end, "+", "|", "?", "!").Replace
		}
		text, count := header, groups
		for g := range groups {
			messages := 1 + r.IntN(4)
			open, one, all := fmt.Sprintf(group, g+1), fmt.Sprintf(groupEnd, 1, g+1), fmt.Sprintf(groupEnd, messages, g+1)
			if !grouped {
				open, one, all, count = "", "", "", messages
			}
			text += open
			for m := range messages {
				n := r.IntN(4)
				body := fmt.Sprintf(message, m+1, strings.Repeat(filler[r.IntN(3)], n), n+2)
				text, parts = text+body, append(parts, spell(header+open+body+one+fmt.Sprintf(trailer, 1)))
			}
			text += all
		}
		file += spell(text + fmt.Sprintf(trailer, count))
	}
	return file, parts
}

func TestPartsAreExactlyTheFilesMessages(t *testing.T) {
	t.Parallel()
	for seed := range uint64(1000) {
		file, want := draw(rand.New(rand.NewPCG(seed, 0)))
		b := split.File([]byte(file))
		require.NoError(t, b.Fault, "%q", file)
		require.Len(t, want, b.Messages)
		if len(want) == 1 {
			want = nil
		}
		require.Equal(t, want, partsOf(b), "seed %d", seed)
	}
}

// outcome returns the parts that are delivered, and the reason codes of the rest.
func outcome(file string, lenient bool) (delivered, refused []string) {
	b := split.Read([]byte(file), lenient)
	if code := b.Refused(); code != "" {
		return nil, []string{code}
	}
	for i, part := range partsOf(b) {
		if code := b.Refusal(i); code != "" {
			refused = append(refused, code)
		} else {
			delivered = append(delivered, part)
		}
	}
	return delivered, refused
}

func TestACutInterchangeIsRefusedAlone(t *testing.T) {
	t.Parallel()
	for file, code := range map[string]msgkey.Code{edifact: msgkey.EDIFACTNoUNZ, "UNA:+.? '" + edifact: msgkey.EDIFACTNoUNZ, x12: msgkey.X12NoIEA} {
		sound, _ := outcome(file, false)
		for n := 1; n < len(file)-1; n++ { // the last terminator is optional
			require.Zero(t, split.File([]byte(file[:n])).Len(), file[:n])
			for _, between := range []string{"", " \r\n", " \n\uFEFF"} {
				delivered, refused := outcome(file+between+file[:n], false)
				require.Equal(t, [][]string{sound, {string(code)}}, [][]string{delivered, refused}, "%q", between+file[:n])
			}
			delivered, refused := outcome(file+file[:n]+file, false)
			require.Equal(t, slices.Concat(sound, sound), delivered, file[:n])
			require.Len(t, refused, 1, file[:n])
		}
	}
}

func TestALenientFlowGetsTheCompleteMessagesOfACutBatch(t *testing.T) {
	t.Parallel()
	for file, second := range map[string]string{edifact: second, x12: set2} {
		sound, _ := outcome(file, false)
		end := strings.Index(file, second) + len(second)
		delivered, refused := outcome(file[:end]+file+"END OF MAILBOX", true)
		require.Equal(t, slices.Concat(sound, sound), delivered)
		require.Empty(t, refused)
		delivered, refused = outcome(file[:end-12], true)
		require.Equal(t, sound[:1], delivered)
		require.Len(t, refused, 1)
	}
}

func TestAFaultyInterchangeIsSplitOrRefusedAlone(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		file, old, now, refusal string
		lenientSplits           bool
	}{
		{edifact, "UNT+3+2", "UNT+4+2", "", true},
		{edifact, "UNT+3+2", "UNT+3+9", "", true},
		{edifact, second, first, "", true},
		{edifact, "BGM+380+RE-2+9", "USH+1+1", "", true},
		{edifact, "UNZ+2", "UNZ+3", split.CodeIncomplete, true},
		{edifact, "UNZ+2+7", "UNZ+2+8", "edifact.unz_mismatch", true},
		{edifact, second, "UNG+INVOIC+A+B++5'" + second + "UNE+1+5'", split.CodeIncomplete, true},
		{edifact, "UNT+3+1'", "", split.CodeMalformed, false},
		{edifact, second, "FTX+x'" + second, split.CodeMalformed, false},
		{edifact, first, "USH+1+1'" + first, split.CodeSecured, false},
		{edifact, "UNZ+2", "UNH+3+AUTACK'USH+7+1'UNT+3+3'UNZ+3", split.CodeSecured, false},
		{x12, "SE*3*0002", "SE**0002", "", true},
		{x12, "GE*2", "GE*1", "", true},
		{x12, "IEA*1", "IEA*2", "", true},
		{x12, "GE*2", "GE*3", split.CodeIncomplete, true},
		{x12, "GE*2*5~", "", split.CodeIncomplete, true},
		{x12, gs, "", split.CodeIncomplete, true},
		{x12, "IEA*1*000000101", "IEA*1*000000102", "x12.iea_mismatch", true},
		{x12, "ALPHA          ", "ALPHA", "x12.isa_layout", true},
		{x12, set1, "S1S*AA~" + set1, split.CodeSecured, false},
	} {
		faulty := strings.Replace(c.file, c.old, c.now, 1)
		for file, others := range map[string]int{faulty: 0, c.file + faulty + c.file: 4, faulty + x12 + edifact: 4} {
			for _, lenient := range []bool{false, true} {
				want, n := []string{c.refusal}, others
				if c.refusal == "" || lenient && c.lenientSplits {
					want, n = nil, others+2
				}
				delivered, refused := outcome(file, lenient)
				require.Equal(t, want, refused, "%v %s", lenient, file)
				require.Len(t, delivered, n, "%v %s", lenient, file)
			}
		}
	}
}

func TestTheRestOfAnInterchangeIsNoMailboxLine(t *testing.T) {
	t.Parallel()
	delivered, refused := outcome(second+"UNZ+2+6'\n"+edifact, false)
	require.Equal(t, partsOf(split.File([]byte(edifact))), delivered)
	require.Equal(t, []string{split.CodeMalformed}, refused)
}

func TestOtherFormatsHaveNoFault(t *testing.T) {
	t.Parallel()
	for _, file := range []string{"", "{}", "<a/>", "ISA,Name\n1,2\n", "\xFF\xFE<\x00", "Content-Type: multipart/signed\r\n\r\n" + edifact} {
		b := split.File([]byte(file))
		require.NoError(t, b.Fault, file)
		require.Zero(t, b.Len(), file)
	}
}

func TestAcknowledgementsGetTheirOwnPart(t *testing.T) {
	t.Parallel()
	const ta1, rest = "TA1*000000007*261201*0815*A*000~", gs + set1 + "GE*1*5~IEA*1*000000101~"
	require.Equal(t, []string{isa + ta1 + ta1 + "IEA*0*000000101~", isa + rest}, partsOf(split.File([]byte(isa+ta1+ta1+rest))))
}

func TestLenientAcceptsAnUnpaddedISA(t *testing.T) {
	t.Parallel()
	require.Equal(t, 2, split.Read([]byte(strings.NewReplacer(" ", "", "000000101", "101", "~", "~\n").Replace(x12)), true).Len())
}

func keysOf(t *testing.T, file string) (keys []string) {
	t.Helper()
	chain, err := msgkey.Options{Version: msgkey.CurrentVersion(), EDIFACTMessages: true, X12Level: msgkey.X12Transactions}.NewChain(msgkey.Auto)
	require.NoError(t, err)
	for _, part := range partsOf(split.File([]byte(file))) {
		found, code := chain.Extract(&msgkey.Message{Value: []byte(part)})
		require.Empty(t, code, "%q", part)
		keys = append(keys, found.Key)
	}
	return keys
}

func wrap(text string, width int) string {
	var b strings.Builder
	for ; len(text) > width; text = text[width:] {
		b.WriteString(text[:width] + "\r\n")
	}
	return b.String() + text
}

func TestResavedFilesGiveTheSameKeys(t *testing.T) {
	t.Parallel()
	for _, one := range []string{edifact, x12, "UNA:+.? '" + edifact} {
		file := one + one
		want := keysOf(t, file)
		require.Len(t, want, 4)
		wide, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(file)
		require.NoError(t, err)
		variants := []string{wide, "\uFEFF" + one + "\r\n\uFEFF" + one, "\n " + file + "\r\n\x1A\x00", "MAILBOX 17\r\n" + file, file[:len(file)-1]}
		for width := 40; width <= 100; width++ {
			variants = append(variants, wrap(file, width), wrap(one, width)+"\r\n"+wrap(one, width))
		}
		for _, variant := range variants {
			require.Equal(t, want, keysOf(t, variant), "%q", variant)
		}
	}
}

func invoices(header string, n, lines int) []byte {
	file := []byte(header)
	for i := range n {
		file = fmt.Appendf(file, "UNH+%d+INVOIC:D:96A:UN'BGM+380+RE-%[1]d+9'%sUNT+%d+%[1]d'", i+1, strings.Repeat("LIN+1++4000862141404:SRS'", lines), lines+3)
	}
	return fmt.Appendf(file, "UNZ+%d+7'", n)
}

func TestLimits(t *testing.T) {
	t.Parallel()
	require.Equal(t, topics.SplitCodes(), split.Codes())
	full := split.File(invoices(unb, split.MaxParts, 0))
	require.Empty(t, full.Refused())
	require.Equal(t, split.MaxParts, full.Len())
	require.Equal(t, split.CodeTooManyParts, split.File(invoices(unb, split.MaxParts+1, 0)).Refused())
	require.Equal(t, split.CodeTooLarge, split.File(invoices(unb+strings.Repeat(" ", 1<<20), 128, 0)).Refused())
}

func FuzzFile(f *testing.F) {
	for seed := range uint64(8) {
		file, _ := draw(rand.New(rand.NewPCG(seed, 0)))
		f.Add([]byte(file), seed%2 == 0)
	}
	f.Add([]byte(wrap(x12+x12, 80)), false)
	f.Fuzz(func(t *testing.T, file []byte, lenient bool) {
		before := bytes.Clone(file)
		b, messages := split.Read(file, lenient), 0
		for i := range b.Len() {
			if b.Refusal(i) != "" {
				continue
			}
			again := split.Read(b.Part(i), lenient)
			require.NoError(t, again.Fault, "%q", b.Part(i))
			require.Zero(t, again.Len())
			messages += again.Messages
		}
		require.True(t, b.Len() == 0 || b.Fault != nil || messages == b.Messages)
		require.Equal(t, before, file)
	})
}

func BenchmarkFile(b *testing.B) {
	for _, n := range []int{1000, 10_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			file := invoices(unb, n, 80)
			b.SetBytes(int64(len(file)))
			b.ReportAllocs()
			for b.Loop() {
				batch := split.File(file)
				for i := range n {
					batch.Part(i)
				}
			}
		})
	}
}

// If a stretch is missing, a flow gets no part that would be split or refused by itself, and no
// message that is still whole disappears.
func TestDamageLosesNoMessage(t *testing.T) {
	t.Parallel()
	for seed := range uint64(4000) {
		r := rand.New(rand.NewPCG(seed, 1))
		file := []string{edifact + edifact + x12, x12 + x12 + edifact}[r.IntN(2)]
		at := r.IntN(len(file))
		file = file[:at] + file[min(len(file), at+r.IntN(150)):]
		lenient := seed%2 == 0
		parts := partsOf(split.Read([]byte(file), lenient))
		if len(parts) == 0 {
			continue
		}
		for _, message := range []string{first, second, set1, set2} {
			require.Equal(t, strings.Count(file, message), strings.Count(strings.Join(parts, "\n"), message), "%v %s", lenient, file)
		}
		delivered, _ := outcome(file, lenient)
		for _, part := range delivered {
			again := split.Read([]byte(part), lenient)
			require.NoError(t, again.Fault, "%v %s\n%s", lenient, file, part)
			require.Zero(t, again.Len(), "%v %s\n%s", lenient, file, part)
		}
	}
}

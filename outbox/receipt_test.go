package outbox_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"

	"dedupledger/outbox"
)

// x12Answer wraps segments in an interchange from B to A.
func x12Answer(segments string) string {
	return "ISA*00*          *00*          *01*B              *ZZ*A              *261102*0931*^*00501*000000077*0*P*:~" + segments + "IEA*1*000000077~"
}

// functionalAck is a 997 or 999 for group number of orders.
func functionalAck(kind, number, verdict string) string {
	return x12Answer("GS*FA*B*A*20261102*0931*77*X*005010~ST*" + kind + "*0001~AK1*PO*" + number + "~AK2*850*0001~AK9*" + verdict + "*1*1*1~SE*5*0001~GE*1*77~")
}

func ta1(number, verdict string) string {
	return x12Answer("TA1*" + number + "*261102*0930*" + verdict + "~")
}

func contrl(segments string) string {
	return "UNA:+.? 'UNB+UNOC:3+B+A+261102:0931+77'UNH+1+CONTRL:D:3:UN'" + segments + "UNT+3+1'UNZ+1+77'"
}

// x12Order has one group for each GS06.
func x12Order(numbers ...string) string {
	order := x12[:106]
	for _, n := range numbers {
		order += "GS*PO*A*B*20261102*0930*" + n + "*X*005010~ST*850*0001~SE*2*0001~GE*1*" + n + "~"
	}
	return order + "IEA*1*CONTROLNO~"
}

func setupReceipts(t *testing.T, e outbox.Envelope) fixture {
	t.Helper()
	return setup(t, outbox.Agreement{Partner: "a", Envelope: e, CounterStart: 4712, ReceiptTimeout: time.Hour})
}

// ackFile checks what becomes of each receipt in a file.
func (f fixture) ackFile(file string, want ...outbox.AckResult) {
	f.t.Helper()
	receipts, err := outbox.AckFile(f.t.Context(), f.pool, "", strings.NewReader(file))
	require.NoError(f.t, err, "%q", file)
	var got []outbox.AckResult
	for _, r := range receipts {
		got = append(got, r.Result)
	}
	require.Equal(f.t, want, got, "%q", file)
}

func (f fixture) verdict(key string) string {
	f.t.Helper()
	rows, err := outbox.List(f.t.Context(), f.pool, outbox.Filter{Partner: "a", Key: key})
	require.NoError(f.t, err)
	return strings.TrimSpace(fmt.Sprint(rows[0].Status, " ", rows[0].Code))
}

func TestEmptyGroupNumbersAreFilled(t *testing.T) {
	t.Parallel()
	f := setupReceipts(t, outbox.X12)
	for _, c := range [][2]string{
		{x12Order(""), x12Order("4712")},
		{x12Order("", "007", " "), x12Order("4713", "007", "4714")},
		{replace(x12Order(""), "GE*1*~", "GE*1~"), x12Order("4715")},
		{replace(x12Order("8"), "GE*1*8~", "GE*1*~"), x12Order("8")},
		{wrap(x12Order("", ""), 40), x12Order("4716", "4717")},
	} {
		key := f.store("a", c[0])
		require.Equal(t, replace(c[1], "CONTROLNO", key), replace(string(f.drain(nil)[0].Payload), "\r\n", ""))
	}
}

func TestReceiptFiles(t *testing.T) {
	t.Parallel()
	x, e := setupReceipts(t, outbox.X12), setupReceipts(t, outbox.EDIFACT)
	for _, c := range []struct{ file, want string }{
		{functionalAck("997", "$N", "A"), "acked"},
		{functionalAck("999", "00$N", "E"), "acked"},
		{functionalAck("997", "$N", "R"), "rejected 997.r"},
		{functionalAck("999", "$N", "P"), "rejected 999.p"},
		{replace(functionalAck("997", "$N", "E"), "AK9*E*1*1*1", "AK5*A~AK2*850*0002~AK5*R*5~AK9*E*2*2*1"), "rejected 997.partial"},
		{replace(functionalAck("999", "$N", "A"), "AK9", "IK5*W~AK9"), "rejected 999.partial"},
		{replace(functionalAck("997", "$N", "E"), "*1*1*1", "*2*2*1"), "rejected 997.partial"},
		{replace(functionalAck("997", "$N", "E"), "AK9*E*1*1*1", "AK5*E*5~AK9*E*01*01*1"), "acked"},
		{replace(functionalAck("997", "$N", "A"), "*1*1*1", ""), "acked"},
		{ta1("$KEY", "A*000"), "acked"},
		{ta1("$KEY", "R*022"), "rejected ta1.022"},
		{contrl("UCI+$KEY+A+B+7'"), "acked"},
		{contrl("UCI+$KEY+A:14+B:14+8'"), "acked"},
		{contrl("UCI+$KEY+A+B+4+29+UNZ'"), "rejected contrl.4.29"},
		{contrl("UCI+$KEY+A+B+7'UCM+1+ORDERS:D:96A:UN+4+13'UCM+2+ORDERS:D:96A:UN+7'"), "rejected contrl.partial"},
	} {
		f, payload := x, x12Order("")
		if strings.HasPrefix(c.file, "UNA") {
			f, payload = e, edifact
		}
		key := f.store("a", payload)
		file := replace(c.file, "$KEY", key, "$N", strings.TrimLeft(key, "0"))
		f.ackFile(file, outbox.AckUnsent)
		f.drain(nil)
		f.ackFile(file+"\r\n\r\n"+file, outbox.AckApplied, outbox.AckDuplicate)
		require.Equal(t, c.want, f.verdict(key))
	}
}

func TestReceiptFilesAsTheyAreSaved(t *testing.T) {
	t.Parallel()
	x, e, m := setupReceipts(t, outbox.X12), setupReceipts(t, outbox.EDIFACT), setup(t, as2Agreement())
	x.store("a", x12Order(""))
	e.store("a", edifact)
	m.store("a", edifact)
	x.drain(nil)
	e.drain(nil)
	ack, control, report := functionalAck("997", "4712", "A"), contrl("UCI+000004712+A+B+7'"), mdn(m.drain(nil)[0].Headers["Message-ID"], "processed")
	for f, forms := range map[fixture][]string{
		x: {ack, replace(ack, "~", "~\r\n"), replace(ack, "~", "\r\n"), replace(ack, "~", "…", "*", "|"), replace(ack, " ", ""), wrap(ack, 80), wrap(ack, 35), ack[:len(ack)-1]},
		e: {control, control[9:], wrap(control, 20), replace(control, "'", "'\n"), replace(control, "'", "\n", "+", "*")},
		m: {
			report, replace(report, "\r", ""), replace(report, "\n", ""), strings.Replace(report, "\r", "", 3),
			signed(report), "HTTP/1.1 200 OK\r\nContent-Type: " + signedType + "\r\n\r\n" + signed(report),
		},
	} {
		f.ackFile(forms[0], outbox.AckApplied)
		for _, form := range forms {
			utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(form)
			require.NoError(t, err)
			for _, file := range []string{form, "\ufeff\r\n" + form + "\r\n\x1a", utf16} {
				f.ackFile(file, outbox.AckDuplicate)
			}
		}
	}
}

func TestReceiptsOfSeveralLevelsAndGroups(t *testing.T) {
	t.Parallel()
	f := setup(t, outbox.Agreement{Partner: "a", Envelope: outbox.X12, AS2From: "A", AS2To: "B", ReceiptTimeout: time.Hour})
	key := f.store("a", x12Order("", ""))
	f.drain(nil)
	f.ackFile(functionalAck("997", "1", "A")+functionalAck("997", "1", "A"), outbox.AckPartial, outbox.AckDuplicate)
	require.Equal(t, "sent", f.verdict(key))
	f.ackFile(functionalAck("997", "2", "A")+functionalAck("997", "2", "R"), outbox.AckApplied, outbox.AckConflict)
	require.Equal(t, "acked", f.verdict(key))

	key = f.store("a", x12Order(""))
	report := mdn(f.drain(nil)[0].Headers["Message-ID"], "processed")
	f.ackFile(report, outbox.AckApplied)
	f.ackFile(ta1(key, "A")+functionalAck("997", "3", "R")+ta1(key, "A"), outbox.AckApplied, outbox.AckApplied, outbox.AckSuperseded)
	f.ackFile(report, outbox.AckSuperseded)
	require.Equal(t, "rejected 997.r", f.verdict(key))
}

func TestForeignAndAmbiguousReceiptsChangeNothing(t *testing.T) {
	t.Parallel()
	f := setupReceipts(t, outbox.X12)
	require.NoError(t, outbox.SetAgreement(t.Context(), f.pool, outbox.Agreement{Partner: "b", Envelope: outbox.EDIFACT, CounterStart: 4712}))
	key, finished := f.store("a", x12Order("", "1")), f.store("a", x12Order("1"))
	f.store("b", edifact)
	f.drain(nil)
	f.ack(finished, "")
	ack := functionalAck("997", "4712", "R")
	for file, want := range map[string]outbox.AckResult{
		replace(ack, "*B  ", "*C  "):           outbox.AckForeign,
		replace(ack, "*A  ", "*C  "):           outbox.AckForeign,
		replace(ack, "*P*:", "*T*:"):           outbox.AckForeign,
		replace(ta1(key, "R"), "*B  ", "*C  "): outbox.AckForeign,
		contrl("UCI+000004712+A+C+4'"):         outbox.AckForeign,
		replace(ack, "AK1*PO", "AK1*IN"):       outbox.AckUnknown,
		functionalAck("997", "4799", "R"):      outbox.AckUnknown,
		mdn("<"+key+">", "processed/error"):    outbox.AckUnknown,
		functionalAck("997", "1", "R"):         outbox.AckAmbiguous,
	} {
		f.ackFile(file, want)
	}
	receipts, err := outbox.AckFile(t.Context(), f.pool, "b", strings.NewReader(ack))
	require.NoError(t, err)
	require.Equal(t, []outbox.FileReceipt{{Kind: "997", Reference: "PO/4712", RejectCode: "997.r", Result: outbox.AckForeign}}, receipts)
	require.Equal(t, map[string]int{"sent": 2, "acked": 1}, f.statuses())
}

func TestMalformedReceiptsChangeNothing(t *testing.T) {
	t.Parallel()
	f := setup(t, as2Agreement(), outbox.Agreement{Partner: "b", Envelope: outbox.X12})
	f.store("a", edifact)
	report := mdn(f.drain(nil)[0].Headers["Message-ID"], "processed/error")
	f.store("b", x12Order(""))
	f.drain(nil)
	ack, control := functionalAck("997", "1", "A"), contrl("UCI+000000001+A+B+7'")
	bad := map[string]string{
		"":                                "empty",
		"%PDF-1.7":                        "not EDIFACT, X12 or an MDN",
		x12Order("1"):                     "no CONTRL",
		ack + strings.Repeat("\n", 8<<20): "8 MiB",
		ack + ack[:150]:                   "interchange 2",
		ack[:106] + ack:                   "before the next ISA",
		ack + "junk":                      "other text",
		functionalAck("997", "1", "Q"):    "AK901",
		functionalAck("997", "", "A"):     "AK1",
		replace(ack, "AK9", "AK8"):        "lacks AK1 or AK9",
		ta1("000000001", ""):              "TA104",
		contrl(""):                        "lacks UCI",
		contrl("UCI+000000001+A+B'"):      "action code",
		mdn(strings.Repeat("x", 999), "processed"): "Original-Message-ID",
		mdn("", "processed"):                       "Original-Message-ID",
	}
	for _, whole := range []string{ack, control, strings.TrimSpace(report)} {
		for n := 1; n < len(whole)-1; n++ {
			bad[whole[:n]] = ""
		}
	}
	for file, cause := range bad {
		_, err := outbox.AckFile(t.Context(), f.pool, "", strings.NewReader(file))
		require.ErrorIs(t, err, outbox.ErrBadReceipt, "%.300q", file)
		require.ErrorContains(t, err, cause, "%.300q", file)
	}
	require.Equal(t, map[string]int{"sent": 2}, f.statuses())
}

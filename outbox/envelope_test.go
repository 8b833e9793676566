package outbox_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
	"dedupledger/outbox"
)

// CONTROLNO marks where the key belongs.
const (
	edifact = "UNB+UNOC:3+A+B+261102:0930+CONTROLNO'UNH+1+ORDERS:D:96A:UN'FTX+M\xfcller?'s'UNT+3+1'UNZ+1+CONTROLNO'"
	x12     = "ISA*00*          *00*          *ZZ*A              *01*B              *261102*0930*^*00501*CONTROLNO*0*P*:~" +
		"GS*PO*A*B*20261102*0930*1*X*005010~ST*850*0001~SE*2*0001~GE*1*1~IEA*1*CONTROLNO~"
	as4 = `<S:Envelope xmlns:S="http://www.w3.org/2003/05/soap-envelope" xmlns:eb="http://docs.oasis-open.org/ebxml-msg/ebms/v3.0/ns/core/200704/">` +
		`<S:Header><eb:Messaging><eb:UserMessage><!-- é \ <eb:MessageId>no</eb:MessageId> --><eb:MessageInfo><eb:MessageId>CONTROLNO</eb:MessageId>` +
		`<eb:RefToMessageId>r</eb:RefToMessageId></eb:MessageInfo><eb:PartyInfo><eb:From><eb:PartyId>A</eb:PartyId></eb:From></eb:PartyInfo>` +
		`</eb:UserMessage></eb:Messaging></S:Header><S:Body/></S:Envelope>`
)

func setupEnvelopes(t *testing.T) fixture {
	t.Helper()
	return setup(t,
		outbox.Agreement{Partner: msgkey.EDIFACT, Envelope: outbox.EDIFACT, KeyFormat: "{type}{yymmdd}{counter}", CounterDigits: 5},
		outbox.Agreement{Partner: msgkey.X12, Envelope: outbox.X12},
		outbox.Agreement{Partner: msgkey.AS4, Envelope: outbox.AS4, KeyFormat: "{uuid}@acme.example"},
		outbox.Agreement{Partner: msgkey.AS2, Envelope: outbox.AS2, KeyFormat: "{uuid}@acme.example"},
		outbox.Agreement{Partner: msgkey.REST, Envelope: outbox.HTTP})
}

func replace(s string, pairs ...string) string { return strings.NewReplacer(pairs...).Replace(s) }

func TestMsgkeyReadsTheKeyBack(t *testing.T) {
	t.Parallel()
	f := setupEnvelopes(t)
	for format, payloads := range map[string][]string{
		msgkey.EDIFACT: {
			edifact,
			"\xef\xbb\xbf\r\nUNA:+.? '\r\n" + replace(edifact, "'U", "'\r\nU") + "\r\n\x1a",
			"UNA:|.\\ ~" + replace(edifact, "+", "|", "?", `\`, "'", "~"),
			replace(edifact, "?'", "", "+", "\x1d", "'", "\x1c", ":", "\x1f"),
			replace(edifact, "+A+B+", "+A?+?'+B??+", "NO'UNH", "NO++ORDERS'UNH", "UNZ", "UN\r\nZ", "FTX+", "FTX+KUNZ+"),
		},
		msgkey.X12:  {x12, replace(x12, "~", "~\r\n"), replace(x12, "~", "\r\n"), replace(x12, "*", "|", "~", "\x85"), x12[:len(x12)-1], x12[:80] + "\n" + x12[80:160] + "\n" + x12[160:]},
		msgkey.AS4:  {as4, replace(as4, "eb:", "", "xmlns:eb", "xmlns"), "--b\r\nContent-Type: application/soap+xml\r\n\r\n" + as4 + "\r\n--b\r\n\r\n\x00\xff<\r\n--b--\r\n"},
		msgkey.AS2:  {"\x00binary"},
		msgkey.REST: {"{}"},
	} {
		for i, payload := range payloads {
			for j, input := range []string{payload, replace(payload, ">CONTROLNO</eb:MessageId>", "/>", "CONTROLNO", "")} {
				r, err := f.try(outbox.Message{
					Partner: format, Intention: fmt.Sprint(i, j), Type: "ORD", Payload: []byte(input),
					Headers: map[string]string{"AS2-From": "A", "X-Client-Id": "A"},
				})
				require.NoError(t, err, "%q", input)
				d := f.drain(nil)[0]
				require.Equal(t, replace(payload, "CONTROLNO", r.Key), string(d.Payload))
				require.Regexp(t, "^"+format+":.*/"+r.Key+"$", extract(t, format, d))
			}
		}
	}
}

func extract(t *testing.T, format string, d *outbox.Delivery) string {
	t.Helper()
	chain, err := msgkey.NewChain(format)
	require.NoError(t, err)
	found, code := chain.Extract(&msgkey.Message{Value: d.Payload, Header: func(name string, back int) ([]byte, bool) {
		for have, value := range d.Headers {
			if back == 0 && strings.EqualFold(have, name) {
				return []byte(value), true
			}
		}
		return nil, false
	}})
	require.Empty(t, code, "%q", d.Payload)
	return found.Key
}

func TestBadEnvelopes(t *testing.T) {
	t.Parallel()
	f := setupEnvelopes(t)
	bad := map[string][]string{
		msgkey.EDIFACT: {x12, "UNA", "UNA:+.? '", edifact + edifact, edifact + "\r\n" + edifact, replace(edifact, "0930+CONTROLNO", "0930")},
		msgkey.X12:     {edifact, x12 + x12},
		msgkey.AS4: {
			"", edifact, replace(as4, "UserMessage", "SignalMessage"), replace(as4, "<eb:MessageId>CONTROLNO</eb:MessageId>", ""),
			replace(as4, ">A<", "> <"), replace(as4, "eb:From", "eb:To"), replace(as4, "</eb:Messaging>", "<eb:UserMessage></eb:UserMessage></eb:Messaging>"),
			as4[:len(as4)-13], "--b\r\n\r\n" + as4 + "\r\n--b\r\n\r\ncut",
		},
	}
	for n := range len(edifact) {
		bad[msgkey.EDIFACT] = append(bad[msgkey.EDIFACT], edifact[:n])
	}
	for n := range strings.LastIndex(x12, "CONTROLNO") {
		bad[msgkey.X12] = append(bad[msgkey.X12], x12[:n])
	}
	for format, payloads := range bad {
		for _, payload := range payloads {
			_, err := f.try(outbox.Message{Partner: format, Intention: "1", Type: "ORD", Payload: []byte(payload)})
			require.ErrorIs(t, err, outbox.ErrEnvelope, "%s %q", format, payload)
		}
	}
	require.Zero(t, f.count())
}

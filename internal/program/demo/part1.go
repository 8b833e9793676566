package demo

import (
	"context"
	"encoding/hex"
	"fmt"
	"strings"

	"dedupledger/ledger"
)

// firstControl is the control number of the first example.
const firstControl = "77001"

// example is a message of part 1 and what it is, in words.
type example struct {
	message
	what string
}

// examples are those of the README's quick start, and then those with an invoice.
func examples() []example {
	const (
		scope   = "acme:orders"
		key     = headerScheme + "order-1"
		order   = `{"order":1,"total":100}`
		changed = `{"order":1,"total":120}`
	)
	return append([]example{
		{message{scope, 0, key, []byte(order), ledger.New}, "JSON with the header dedup-key: order-1"},
		{message{scope, 0, key, []byte(order), ledger.Seen}, "the same key and payload again"},
		{message{scope, 0, key, []byte(changed), ledger.Drift}, "the same key, but total 100 is now 120"},
	}, invoiceExamples()...)
}

// invoiceExamples are one interchange, its resends, and a broken one.
func invoiceExamples() []example {
	all := partners()
	acme, beta := all[0], all[2]
	first := invoice(gln(0), firstControl, 5)
	key := edifactKey(gln(0), firstControl, "1:INVOIC")
	return []example{
		{message{acme.scope, acme.partition, key, first, ledger.New}, "EDIFACT invoice RE77001, without a header"},
		{message{acme.scope, acme.partition, key, first, ledger.Seen}, "the same bytes again (partner got no receipt)"},
		{message{acme.scope, acme.partition, edifactKey(gln(0), "77003", "1:INVOIC"), renumbered(first, firstControl, "77003"), ledger.Seen}, "the same invoice under a new control number"},
		{message{acme.scope, acme.partition, key, invoice(gln(0), firstControl, 6), ledger.Drift}, "RE77001 again, but quantity 5 is now 6"},
		{message{acme.scope, acme.partition, "", cut(invoice(gln(0), "77002", 5)), ledger.Invalid}, "RE77002, cut off in transit: no UNZ"},
		{message{beta.scope, beta.partition, key, first, ledger.New}, "RE77001 from another tenant"},
	}
}

// batchExample is a file with the first example's invoice and a new one.
func batchExample() (file []byte, parts []example) {
	acme := partners()[0]
	file, values := batch(gln(0), "77004", firstControl, "77004")
	return file, []example{
		{message{acme.scope, acme.partition, edifactKey(gln(0), "77004", "1:INVOIC"), values[0], ledger.Seen}, "a batch is split: 1 of 2 is RE77001 once more"},
		{message{acme.scope, acme.partition, edifactKey(gln(0), "77004", "2:INVOIC"), values[1], ledger.New}, "                  2 of 2 is the new RE77004"},
	}
}

func messagesOf(all []example) (messages []message) {
	for _, e := range all {
		messages = append(messages, e.message)
	}
	return messages
}

// whatItDoes is part 1: each outcome, and a batch.
func (d *demo) whatItDoes(ctx context.Context) error {
	d.line("1. %-47s%-14s%-12s%s", "What it does", "scope", "outcome", "went to")
	file, parts := batchExample()
	if err := d.broker.send(ctx, messagesOf(examples())); err != nil {
		return err
	}
	if err := d.broker.sendBatch(ctx, file, messagesOf(parts)); err != nil {
		return err
	}
	if err := d.drain(ctx, 0); err != nil {
		return err
	}
	for i, e := range append(examples(), parts...) {
		d.line("   %s", d.exampleLine(e, i))
	}
	t := d.broker.tracker.count(0)
	if !t.is(4, 4, 2, 1) {
		d.line("   %s", d.verdict(false))
		d.explain(t.faults)
	}
	return nil
}

func (d *demo) exampleLine(e example, i int) string {
	outs := d.broker.tracker.outputs[d.broker.tracker.sent[i].place]
	if len(outs) == 0 {
		return fmt.Sprintf("%-47s%-14s%-12s", e.what, e.scope, "none")
	}
	o := &outs[0]
	note := ""
	switch o.Verdict {
	case ledger.Seen:
		note = fmt.Sprintf("duplicate %s of %s", o.retry, o.FirstSeenAt.Format("15:04:05.000"))
	case ledger.Drift:
		d.drift = o.place.String() // the invoice's comes last
		note = fmt.Sprintf("%.8s -> %.8s", o.first, hex.EncodeToString(o.PayloadSHA256[:]))
	case ledger.Invalid:
		note = o.Reason
	default:
	}
	return strings.TrimRight(fmt.Sprintf("%-47s%-14s%-12s%-15s %s", e.what, e.scope, ledger.OutcomeOf(o.Verdict, o.Reason), o.place, note), " ")
}

// sendAndDrain sends messages and waits for their outputs. A missing output is not
// an error here: the tracker counts it as lost.
func (d *demo) sendAndDrain(ctx context.Context, messages []message) error {
	from := len(d.broker.tracker.sent)
	if err := d.broker.send(ctx, messages); err != nil {
		return err
	}
	return d.drain(ctx, from)
}

func (d *demo) drain(ctx context.Context, from int) error {
	alive, cancel := d.filter.alive(ctx)
	defer cancel()
	alive, done := context.WithTimeout(alive, partWithin)
	defer done()
	err := d.broker.drain(alive, from)
	if err != nil && context.Cause(alive) == context.DeadlineExceeded { //nolint:errorlint // the cause itself
		return nil
	}
	return err
}

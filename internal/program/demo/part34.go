package demo

import (
	"context"
	"fmt"

	"dedupledger/ledger"
)

// rewind is part 3. It sends one new message to each partition. Partitions are read
// in order, so any re-emitted record would precede that message's output.
func (d *demo) rewind(ctx context.Context) error {
	d.line("3. Rewind. The group is set back to offset 0, as kafka-consumer-groups --reset-offsets --to-earliest does")
	if err := d.filter.stop(ctx); err != nil {
		return err
	}
	if err := d.broker.rewind(ctx); err != nil {
		return err
	}
	if err := d.filter.start(); err != nil {
		return err
	}
	if err := d.filter.awaitReady(ctx); err != nil {
		return err
	}
	if err := d.sendAndDrain(ctx, onePerPartition()); err != nil {
		return err
	}
	reported, err := d.filter.foreign(ctx)
	if err != nil {
		return err
	}
	t := d.broker.tracker.count(0)
	if reported < partitions {
		t.fault("only %d of %d foreign offsets were reported", reported, partitions)
	}
	d.line("   %-73sre-emitted %d   doubled %d   %s", fmt.Sprintf("%d partitions: not our offsets, reported and not obeyed", partitions),
		t.repeated, t.doubled, d.verdict(len(t.faults) == 0))
	d.explain(t.faults)
	return nil
}

// withoutRedis is part 4.
func (d *demo) withoutRedis(ctx context.Context) error {
	d.line("4. Redis emptied and stopped, then every message sent once more")
	d.services.EmptyRedis()
	d.services.StopRedis()
	from := len(d.broker.tracker.sent)
	if err := d.sendAndDrain(ctx, onceMore()); err != nil {
		return err
	}
	t := d.broker.tracker.count(from)
	d.line("   %-73sdelivered %d   resend %s   %s", thousands(t.in-t.lost)+" answered by PostgreSQL alone",
		t.verdicts[ledger.New], thousands(t.verdicts[ledger.Seen]), d.verdict(t.is(0, distinct, 0, 0)))
	d.explain(t.faults)
	return nil
}

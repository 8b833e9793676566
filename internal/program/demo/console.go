package demo

import (
	"context"
	"fmt"
	"slices"

	"dedupledger/ledger"
)

// The ledger's clock cannot be set back, so the charts' past is generated: a daily wave
// with quiet weekends and occasional bursts of resends.
const sampleCountsSQL = `
insert into dedup_hour (scope, hour, status, count, bytes, versions, repeats, observed, requests)
select scope, hour, status, n, 420 * n, 0, 0, 0, 0
from (select scope, hour, status,
             floor(share * 11000 / (rank + 2) * (1.2 - 0.7 * cos((extract(hour from hour) - 1) * pi() / 12))
                   * case when extract(isodow from hour) > 5 then 0.6 else 1 end
                   * case when status <> 'NEW' and random() < 0.05 then 8 else 0.8 + 0.4 * random() end) as n
      from unnest($1::text[]) with ordinality s (scope, rank),
           (select min(hour) as began from dedup_hour) b,
           generate_series(began - interval '720 hours', began - interval '1 hour', interval '1 hour') hour,
           (values ('NEW', 0.5), ('SEEN', 0.04), ('DRIFT', 0.001), ('INVALID', 0.0006)) v (status, share)) x
where n > 0`

// fillConsole gives the console retry loops, a review queue, charts and an archived month.
func (d *demo) fillConsole(ctx context.Context) error {
	d.say("sending sample traffic for the console")
	// A fresh process no longer warns of the rewind and the Redis outage.
	if err := d.filter.stop(ctx); err != nil {
		return err
	}
	if err := d.archiveOldMonth(ctx); err != nil {
		return err
	}
	if err := d.filter.start(); err != nil {
		return err
	}
	if err := d.filter.awaitReady(ctx); err != nil {
		return err
	}
	from := len(d.broker.tracker.sent)
	if err := d.sendAndDrain(ctx, consoleTraffic()); err != nil {
		return err
	}
	if n := d.broker.tracker.missing(from); n > 0 {
		return fmt.Errorf("%d sample messages have no output", n)
	}
	var scopes []string
	for _, p := range partners() {
		scopes = append(scopes, p.scope)
	}
	if _, err := d.registry.conn.Exec(ctx, sampleCountsSQL, scopes); err != nil {
		return fmt.Errorf("generating sample counts: %w", err)
	}
	return nil
}

// consoleTraffic has three partners resend a message many times and then correct it.
func consoleTraffic() (all []message) {
	p := partners()
	add := func(from partner, key string, first, corrected []byte, repeats int) {
		all = append(all, message{from.scope, from.partition, key, first, ledger.New})
		all = append(all, slices.Repeat([]message{{from.scope, from.partition, key, first, ledger.Seen}}, repeats)...)
		all = append(all, message{from.scope, from.partition, key, corrected, ledger.Drift})
	}
	add(p[3], x12Key("PARTNER1", 550120, "IN", "810"), x12Invoice("PARTNER1", 550120, 40), x12Invoice("PARTNER1", 550120, 44), 86)
	add(p[4], edifactKey(gln(2), "88310", "1:ORDERS"), orders(gln(2), "88310", 120), orders(gln(2), "88310", 12), 41)
	add(p[7], x12Key("PARTNER3", 550377, "PO", "850"), purchaseOrder("PARTNER3", 550377, 8), purchaseOrder("PARTNER3", 550377, 18), 23)
	return append(all, message{p[8].scope, p[8].partition, "", cut(orders(gln(4), "91004", 3)), ledger.Invalid})
}

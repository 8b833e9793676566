package main

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"os"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/bench/traffic"
	"dedupledger/internal/dev/rig"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// Messages between two checkpoints, at 400 a second.
const (
	inFiveMinutes   = 120_000
	inThirtyMinutes = 720_000
)

// growing is a raw topic that grows in rounds, and the ledgers that filter it.
type growing struct {
	*stage
	sent         int64
	empty, large *rig.Hub
}

// runLarge compares the filter on a ledger of -rows rows with one that starts empty, and
// measures the WAL and the search by payload hash.
func (s *stage) runLarge(ctx context.Context) (err error) {
	g := &growing{stage: s}
	if err := s.makeTopic(ctx, s.raw); err != nil {
		return err
	}
	defer s.DropTopics(ctx, s.raw)
	for name, h := range map[string]**rig.Hub{"empty": &g.empty, "large": &g.large} {
		*h, err = s.install(ctx, name)
		if err != nil {
			return err
		}
		defer (*h).Remove(ctx)
	}
	if err := onDatabase(ctx, g.large.Database.OwnerURL, func(c *pgx.Conn) error { return preload(ctx, c, s.o.rows, s.o.months) }); err != nil {
		return fmt.Errorf("filling the ledger: %w", err)
	}
	say("the ledger is filled")
	fmt.Printf("postgres: %s\n", s.surroundings(ctx).Postgres)
	for _, step := range []func(context.Context) error{g.compareRates, g.search, g.compareWAL} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return checkAccounts(ctx, g.large, g.sent)
}

// compareRates starts at a checkpoint, so the first repetition pays most of the full-page writes.
func (g *growing) compareRates(ctx context.Context) error {
	g.checkpoint(ctx)
	printHead(os.Stdout, fmt.Sprintf("Draining %s messages into %s rows", thousands(float64(g.o.messages)), thousands(float64(g.o.rows))),
		"Repetition", "Empty, messages/s", "Large", "Large / empty", "Empty, WAL bytes/message", "Large")
	var empty, large []float64
	for i := range g.o.repeat {
		got, err := g.round(ctx, g.o.messages, g.empty, g.large)
		if err != nil {
			return err
		}
		empty, large = append(empty, got[0].rate), append(large, got[1].rate)
		printRow(os.Stdout, fmt.Sprint(i+1), thousands(empty[i]), thousands(large[i]), fmt.Sprintf("%.2f", large[i]/empty[i]),
			thousands(got[0].wal), thousands(got[1].wal))
	}
	printRow(os.Stdout, "median", thousands(median(empty)), thousands(median(large)), fmt.Sprintf("%.2f", median(large)/median(empty)), "", "")
	return nil
}

// compareWAL ends with the payload B-tree, which every month has in release 0.2.0.
func (g *growing) compareWAL(ctx context.Context) error {
	printHead(os.Stdout, "After a checkpoint", "Messages", "wal_compression", "months.payload_index", "Messages/s", "WAL bytes/message")
	for _, c := range []struct {
		messages           int64
		compression, index string
	}{
		{inFiveMinutes, "off", "closed"},
		{inThirtyMinutes, "off", "closed"},
		{inThirtyMinutes, "lz4", "closed"},
		{inFiveMinutes, "off", "all"},
		{inThirtyMinutes, "off", "all"},
	} {
		if _, err := g.large.Owner().With("DEDUP_MONTHS_PAYLOAD_INDEX="+c.index).Command(ctx, "months", "ensure"); err != nil {
			return err
		}
		database := pgx.Identifier{g.large.Database.Name}.Sanitize()
		if _, err := g.large.DB.Exec(ctx, "alter database "+database+" set wal_compression = "+c.compression); err != nil {
			return err
		}
		g.checkpoint(ctx)
		got, err := g.round(ctx, c.messages, g.large)
		if err != nil {
			return err
		}
		printRow(os.Stdout, thousands(float64(c.messages)), c.compression, c.index, thousands(got[0].rate), thousands(got[0].wal))
	}
	return nil
}

// drained is one ledger's result of a round; wal is in bytes per message.
type drained struct{ rate, wal float64 }

// round produces more messages, and lets the ledgers drain them in turn.
func (g *growing) round(ctx context.Context, messages int64, hubs ...*rig.Hub) (all []drained, err error) {
	before := g.sent
	sink := &traffic.Sink{Client: g.Kafka, Topic: g.raw, Flows: g.flows}
	for ; g.sent < before+messages; g.sent++ {
		sink.Send(ctx, g.sent)
	}
	if err := sink.Flush(ctx); err != nil {
		return nil, err
	}
	for _, h := range hubs {
		from, err := g.walPosition(ctx)
		if err != nil {
			return nil, err
		}
		done := func(ctx context.Context) (int64, error) { return g.Committed(ctx, h.ID.Group()) - before, nil }
		f, err := drainHub(ctx, h, rig.Drain{Records: messages, Done: done})
		if err != nil {
			return nil, err
		}
		to, err := g.walPosition(ctx)
		if err != nil {
			return nil, err
		}
		all = append(all, drained{f.PerSecond, (to - from) / float64(messages)})
	}
	return all, nil
}

func (s *stage) walPosition(ctx context.Context) (at float64, err error) {
	err = s.onPostgres(ctx, func(c *pgx.Conn) error {
		return c.QueryRow(ctx, "select (pg_current_wal_insert_lsn() - '0/0')::float8").Scan(&at)
	})
	return at, err
}

type everyTenant struct{}

func (everyTenant) MayTenant(string) bool      { return true }
func (everyTenant) OnlyTenant() (string, bool) { return "", false }
func (everyTenant) AllTenants() bool           { return true }

// search looks for loaded rows by their payload hash.
func (g *growing) search(ctx context.Context) error {
	const searches = 9
	l, err := cold.Open(ctx, cold.Config{URL: g.large.Database.AppURL, SearchTimeout: time.Minute})
	if err != nil {
		return err
	}
	defer l.Close()
	var seconds []float64
	for i := range int64(searches) {
		hash := sha256.Sum256(binary.BigEndian.AppendUint64(nil, uint64(g.o.rows-i*(g.o.rows/g.o.months/searches))))
		began := time.Now()
		found, err := l.Registrations(ctx, &ledger.RegistrationsQuery{Tenants: everyTenant{}, PayloadSHA256: &hash})
		if err != nil {
			return err
		}
		if len(found.Items) != 1 {
			return fmt.Errorf("a search by payload hash found %d rows, not 1", len(found.Items))
		}
		seconds = append(seconds, time.Since(began).Seconds())
	}
	fmt.Printf("\nsearch by payload hash: first %.3f s, median %.3f s\n", seconds[0], median(seconds))
	return nil
}

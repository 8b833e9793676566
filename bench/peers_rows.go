package main

import (
	"context"
	"fmt"
	"os"
	"slices"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"dedupledger/internal/dev/rig"
)

// compareOnRows lets the builds take turns on large ledgers. Filling one takes longer than all its
// rounds, so each build keeps its ledger, and each round brings new messages.
func (s *stage) compareOnRows(ctx context.Context, o *peerOptions, others []rig.Binary) error {
	g := &growing{stage: s.sub(rowsWorkload)}
	if err := g.makeTopic(ctx, g.raw); err != nil {
		return err
	}
	defer g.DropTopics(ctx, g.raw)

	builds := s.withWorkingTree(others)
	hubs := make([]*rig.Hub, len(builds))
	for i, b := range builds {
		options := g.plainHub(fmt.Sprint(g.id, "-", i), g.id, partitions)
		options.Dedup = b.Path
		h, err := g.Install(ctx, options)
		if err != nil {
			return err
		}
		defer h.Remove(ctx)
		hubs[i] = h
	}
	if err := fillLedgers(ctx, hubs, o.rows); err != nil {
		return err
	}

	rates, err := g.ratesInTurns(ctx, hubs, o.repeat, o.otherRecords)
	if err != nil {
		return err
	}
	caption := fmt.Sprintf("%s records into a ledger of %s rows", thousands(float64(o.otherRecords)), thousands(float64(o.rows)))
	printHead(os.Stdout, caption, "Program", "Messages/s", "Range", "dedup-ledger / program")
	for i, b := range builds {
		if err := checkAccounts(ctx, hubs[i], g.sent); err != nil {
			return fmt.Errorf("%s: %w", b.Name, err)
		}
		printRow(os.Stdout, append([]string{b.Name}, rateCells(rates[i], rates[0])...)...)
	}
	return nil
}

// fillLedgers loads all at once, because each load keeps only one core busy.
func fillLedgers(ctx context.Context, hubs []*rig.Hub, rows int64) error {
	loads, ctx := errgroup.WithContext(ctx)
	for _, h := range hubs {
		loads.Go(func() error {
			return onDatabase(ctx, h.Database.OwnerURL, func(c *pgx.Conn) error { return preload(ctx, c, rows, 1) })
		})
	}
	if err := loads.Wait(); err != nil {
		return fmt.Errorf("filling a ledger: %w", err)
	}
	return nil
}

// ratesInTurns returns each hub's rates by round. Each round starts at a checkpoint, and with another hub.
func (g *growing) ratesInTurns(ctx context.Context, hubs []*rig.Hub, rounds int, messages int64) ([][]float64, error) {
	rates := make([][]float64, len(hubs))
	for n := range rounds {
		first := n % len(hubs)
		g.checkpoint(ctx)
		got, err := g.round(ctx, messages, slices.Concat(hubs[first:], hubs[:first])...)
		if err != nil {
			return nil, err
		}
		for turn, d := range got {
			i := (first + turn) % len(hubs)
			rates[i] = append(rates[i], d.rate)
			say("%s %s-%d: %.0f msg/s", rowsWorkload, hubs[i].ID, n+1, d.rate)
		}
	}
	return rates, nil
}

package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// events are the operations of the steady mode. Each takes the manual's steps and no others.
func events() []operation {
	return []operation{
		{name: "invoice", weight: 4, variants: []string{"", "transactional", "transactional", "replay", "reopen"}, event: (*steady).sendInvoice},
		{name: "reject", weight: 3, event: (*steady).reject},
		{name: "filters", weight: 4, variants: []string{"roll", "kill", "kill", "stop", "scale"}, event: (*steady).restartFilters},
		{name: "postgres", weight: 5, variants: []string{"restart", "restart", "failover", "failover", "kill", "disconnect"}, event: (*steady).restartPostgres},
		{name: "switchover", weight: 2, event: (*steady).switchOver},
		{name: "add", weight: 3, variants: []string{side, shop}, event: (*steady).addTopic},
		{name: "remove", weight: 4, variants: []string{side, shop}, event: (*steady).removeTopic},
		{name: "extend", weight: 1, event: (*steady).addPartition},
		{name: "activate", weight: 1, event: (*steady).changeRules},
		{name: "upgrade", weight: 1, event: (*steady).upgrade},
	}
}

// drawEvents returns the steady sequence of a seed. Every fifth begins on the last release.
func drawEvents(seed uint64, steps int) (q sequence) {
	rng := rand.New(rand.NewPCG(seed, 3))
	var urn []operation
	for _, o := range events() {
		urn = append(urn, slices.Repeat([]operation{o}, o.weight)...)
		if o.name == "upgrade" && seed%5 == 0 {
			q = append(q, step{operation: o})
		}
	}
	inEffect := map[string]bool{"add " + side: true, "remove " + shop: true}
	for len(q) < steps {
		s := step{operation: pick(rng, urn)}
		if s.operation.variants != nil {
			s.variant = pick(rng, s.operation.variants)
		}
		if inEffect[s.String()] {
			continue
		}
		if slices.Contains([]string{"add", "remove", "reject"}, s.operation.name) {
			delete(inEffect, "add "+s.variant)
			delete(inEffect, "remove "+s.variant)
			inEffect[s.String()] = true
		}
		q = append(q, s)
	}
	return q
}

// sendInvoice delivers one invoice through the quiet partition, and may then replay or reopen it.
func (s *steady) sendInvoice(ctx context.Context, event step) error {
	m := message{tenants[0], invoice, s.consumer.last()}
	sent, err := s.partners.sendQuiet(ctx, m, event.variant == "transactional")
	if err != nil {
		return err
	}
	if err := s.require(ctx, s.outputsUpTo(tagOf(sent))); err != nil {
		return err
	}
	switch event.variant {
	case "replay":
		args := []string{"replay", "--topic", sent.Topic, "--offsets", fmt.Sprintf("%d:%d-%[2]d", sent.Partition, sent.Offset)}
		s.consumer.expectReplay(tagOf(sent))
		return s.require(ctx, s.accepted(args...))
	case "reopen":
		if err := s.require(ctx, s.accepted("reopen", m.scope(), s.consumer.keyOf(tagOf(sent)))); err != nil {
			return err
		}
		_, err = s.partners.sendQuiet(ctx, m, false)
	}
	return err
}

// accepted repeats a command, because the verdict that it needs becomes final a moment after the output.
func (s *steady) accepted(args ...string) clause {
	return clause{"refused", func(ctx context.Context) error {
		said, err := s.command(ctx, args...)
		if err == nil && !said.succeeded {
			err = errors.New(said.text)
		}
		return err
	}}
}

// reject makes a partner send dead letters from now on, into partitions that the hub's outputs share.
func (s *steady) reject(ctx context.Context, _ step) error {
	s.partners.rejecting.Store(true)
	return s.require(ctx, s.outputsUpTo(s.consumer.last()+(steadyPartitions+1)*roundRecords))
}

func (s *steady) restartFilters(ctx context.Context, event step) (err error) {
	switch {
	case event.variant == "roll":
		return s.roll(ctx)
	case event.variant == "scale" && len(s.filters) == 1:
		return s.startFilter(1)
	case event.variant == "scale":
		second := s.filters[1]
		s.filters = s.filters[:1]
		return second.Terminate(ctx)
	}
	for _, f := range s.filters {
		if event.variant == "kill" {
			err = errors.Join(err, f.Kill())
		} else {
			err = errors.Join(err, f.Terminate(ctx))
		}
	}
	for i := range s.filters {
		err = errors.Join(err, s.startFilter(i))
	}
	return err
}

// restartPostgres loses no commit. A failover gives a new timeline at the same address.
func (s *steady) restartPostgres(ctx context.Context, event step) error {
	s.disconnect(ctx)
	switch event.variant {
	case "restart":
		return errors.Join(s.postgres.Stop(ctx), s.postgres.Start(ctx))
	case "kill":
		return errors.Join(s.postgres.Kill(), s.postgres.Start(ctx))
	case "failover":
		return errors.Join(s.postgres.Demote(ctx), s.postgres.Promote(ctx))
	}
	return s.exec(ctx, `select pg_terminate_backend(pid) from pg_stat_activity where datname = current_database() and pid <> pg_backend_pid()`)
}

// switchOver follows docs/operator/restore-and-fail-over.md, "Failover". The old primary goes on answering as a standby.
func (s *steady) switchOver(ctx context.Context, _ step) error {
	old := s.postgres
	next, err := s.services.StartStandby(ctx, old, "next", smallServer()...)
	if err != nil {
		return err
	}
	s.standbys = append(s.standbys, next)
	// A primary that shuts down first sends all its WAL to the standbys that are streaming.
	err = until(ctx, func() (bool, error) {
		return s.exists(ctx, `select from pg_stat_replication where application_name = 'next' and state = 'streaming'`)
	})
	s.disconnect(ctx)
	if err := errors.Join(err, old.Demote(ctx), next.Promote(ctx)); err != nil {
		return err
	}
	s.postgres, s.database = next, new(*s.database)
	for _, url := range []*string{&s.database.AdminURL, &s.database.OwnerURL, &s.database.AppURL} {
		*url = strings.Replace(*url, old.Addr(), next.Addr(), 1)
	}
	return s.roll(ctx)
}

// addTopic follows docs/engineer/change-the-rules.md, "Add a topic". Its producer starts first.
func (s *steady) addTopic(ctx context.Context, event step) error {
	if slices.Contains(s.filtered, event.variant) {
		return nil
	}
	s.filtered = append(s.filtered, event.variant)
	s.partners.use(s.filtered)
	if event.variant == shop && s.shopRemoved {
		return s.activateAndRoll(ctx)
	}
	return s.roll(ctx)
}

// removeTopic follows docs/engineer/change-the-rules.md, "Remove a topic", once its last record has an output.
func (s *steady) removeTopic(ctx context.Context, event step) error {
	i := slices.Index(s.filtered, event.variant)
	if i < 0 {
		return nil
	}
	s.filtered = slices.Delete(s.filtered, i, i+1)
	s.partners.use(s.filtered)
	if err := s.require(ctx, s.outputsUpTo(s.consumer.last())); err != nil {
		return err
	}
	if event.variant == shop {
		s.shopRemoved = true
		return s.activateAndRoll(ctx)
	}
	return s.roll(ctx)
}

// addPartition follows docs/operator/manage-topics.md, "More partitions". The new one stays unused.
func (s *steady) addPartition(ctx context.Context, _ step) error {
	if err := s.kafka.extend(ctx, 2*steadyPartitions, cleanOf(hub), duplicates, deadLetter, hub); err != nil {
		return err
	}
	s.consumer.client.ForceMetadataRefresh()
	return s.roll(ctx)
}

// changeRules changes the key rules of flows that have no traffic.
func (s *steady) changeRules(ctx context.Context, _ step) error {
	s.model.rules = 1 - s.model.rules
	return s.activateAndRoll(ctx)
}

func (s *steady) activateAndRoll(ctx context.Context) error {
	if err := s.configure(); err != nil {
		return err
	}
	if _, err := s.mustSucceed(ctx, []string{"config", "activate"}); err != nil {
		return err
	}
	return s.roll(ctx)
}

// upgrade follows docs/operator/upgrade.md. As a sequence's first step it replaces the last release,
// which need not keep the law. Later it deploys the same version again.
func (s *steady) upgrade(ctx context.Context, _ step) error {
	if err := s.sendInvoice(ctx, step{variant: "transactional"}); err != nil {
		return err
	}
	sameVersion := s.program == s.latest
	s.program = s.latest
	if err := s.dedup().Migrate(ctx, s.database.OwnerURL); err != nil {
		return violated("refused", "%v", err)
	}
	if sameVersion {
		return s.roll(ctx)
	}
	// The migration has stopped the release's filters, or they are about to end.
	return s.restartFilters(ctx, step{variant: "kill"})
}

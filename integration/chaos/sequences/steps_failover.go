package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
)

// The options of a failover.
const (
	fromBackup   = "backup"    // PostgreSQL and Redis are lost too
	keepMissing  = "committed" // the answer if deliveries are missing, in place of aborted
	earlyStart   = "early"     // a filter starts before the last topic is retired
	recentMirror = "new"       // the mirror's partitions start at offset 0
)

// oneMore marks a lag that copies one further record, such as the first part of a file.
const oneMore = "+1"

func laggingTopics() (variants []string) {
	for _, role := range append([]string{clean, duplicates, deadLetter, intake, shippingClean}, rawRoles...) {
		variants = append(variants, role, role+oneMore)
	}
	return variants
}

// lag makes the next failover's mirror lack what a partition gets from now on.
func (r *run) lag(ctx context.Context, s step) error {
	role := strings.TrimSuffix(s.variant, oneMore)
	return r.kafka.stall(ctx, role, s.partition, strings.Count(s.variant, oneMore))
}

// failOver follows docs/operator/fail-over-to-a-mirror.md, "When the cluster is lost", up to its backup.
func (r *run) failOver(ctx context.Context, s step) error {
	if err := r.stop(ctx); err != nil {
		return err
	}
	if s.has(fromBackup) {
		r.redisServers++
		if err := errors.Join(r.restore(ctx, step{}), r.configure()); err != nil {
			return err
		}
	}
	if err := r.moveToMirror(ctx, !s.has(recentMirror)); err != nil {
		return err
	}

	if s.has(earlyStart) {
		if err := r.startEarly(ctx, s); err != nil {
			return err
		}
	}
	if err := r.retireReplaced(ctx, s); err != nil {
		return err
	}
	r.deletedRaw = nil

	// The output of a probe shows which of the copies before it have been passed.
	if err := r.probe(ctx); err != nil {
		return err
	}
	if err := r.settle(ctx); err != nil {
		return err
	}
	return r.backUp(ctx, step{})
}

func (r *run) moveToMirror(ctx context.Context, old bool) error {
	r.model.starting()
	lost := r.kafka.rawPartitions()
	copied, err := r.kafka.mirror(ctx, old)
	if err != nil {
		return err
	}

	moved := map[address]address{}
	for _, m := range copied {
		moved[m.from] = m.to
	}
	for _, c := range r.model.failOver(lost, moved) {
		r.note("%s is a copy of %s", c, c.original)
	}

	if r.kafka.topics[intake] == nil {
		return nil
	}
	r.kafka.files.failOver(r.model, copied)
	return r.sendFile(ctx)
}

// replacedTopic is a topic that has positions in the ledger, and no longer exists.
type replacedTopic struct{ Name, ID string }

func (t replacedTopic) String() string { return t.Name + "@" + t.ID }

// replacedTopics returns those that are not retired, the intake topics last.
func (r *run) replacedTopics(ctx context.Context) ([]replacedTopic, error) {
	if err := r.connect(ctx); err != nil {
		return nil, err
	}
	var existing []string
	for _, t := range r.kafka.topics {
		existing = append(existing, t.id)
	}

	rows, _ := r.db.Query(ctx, `select topic, topic_id::text from dedup_position
		where retired_at is null and topic_id::text <> all($1)
		group by intake, topic, topic_id order by intake, topic, max(updated_at) desc`, existing) // CollectRows returns the error
	return pgx.CollectRows(rows, pgx.RowToStructByPos[replacedTopic])
}

// retireReplaced retires all topics with one command, if the program can.
func (r *run) retireReplaced(ctx context.Context, s step) error {
	if r.retiresAll {
		return r.retireAnswering(ctx, s, replacedTopic{})
	}

	replaced, err := r.replacedTopics(ctx)
	for _, t := range replaced {
		if err := r.retireAnswering(ctx, s, t); err != nil {
			return err
		}
	}
	return err
}

// retireAnswering retires a topic, or all for the zero value. It adds only the flags that a refusal names.
func (r *run) retireAnswering(ctx context.Context, s step, t replacedTopic) error {
	args := []string{"topics", "retire", t.String()}
	if t.ID == "" {
		args[2] = "--all"
	}

	open := []string{askRecover, askAcceptGap, askAssume, askJudgeAgain}
	for {
		said, err := r.command(ctx, args...)
		if err != nil {
			return err
		}
		if said.succeeded {
			return r.observeGaps(ctx)
		}

		i := slices.IndexFunc(open, func(flag string) bool { return strings.Contains(said.text, flag) })
		if i < 0 {
			return violated("refused", "dedup %s: %s", strings.Join(args, " "), said.text)
		}
		if !r.model.mayAsk(open[i]) {
			return violated("needless question", "nothing calls for %s: %s", open[i], said.text)
		}
		args = append(args, r.model.answer(open[i], t.ID, s.has(keepMissing)))
		open = slices.Delete(open, i, i+1)
	}
}

// startEarly retires only the topic raw, or none if there is no other. Then a filter gets resends.
func (r *run) startEarly(ctx context.Context, s step) error {
	replaced, err := r.replacedTopics(ctx)
	if err != nil {
		return err
	}
	first := slices.IndexFunc(replaced, func(t replacedTopic) bool { return t.Name == r.kafka.topics[raw].name })
	if first >= 0 && len(r.kafka.raws()) > 1 {
		if err := r.retireAnswering(ctx, s, replaced[first]); err != nil {
			return err
		}
	}

	for _, old := range r.model.lastDeliveries() {
		role := roleFor(old.message, 0)
		resend := &record{message: old.message, revision: old.revision, value: old.value}
		if err := r.produceTo(ctx, role, int(old.at.number)+1, resend); err != nil {
			return err
		}
	}

	if err := r.start(); err != nil {
		return err
	}
	if err := until(ctx, func() (bool, error) { return r.filtersWhatItMay(ctx) }); err != nil {
		return fmt.Errorf("waiting until each partition is blocked or drained: %w", err)
	}
	return r.stop(ctx)
}

// filtersWhatItMay reports whether each raw partition is blocked, or runs and has no record waiting.
func (r *run) filtersWhatItMay(ctx context.Context) (bool, error) {
	if err := r.filter.Ended(); err != nil {
		return false, violated("filter ended", "%v", err)
	}
	var state readiness
	_ = json.Unmarshal(r.get(ctx, "/readyz"), &state) // asked again

	for p, name := range r.kafka.rawPartitions() {
		if state.blocks(name) {
			continue
		}
		if !slices.Contains(state.Running, name) {
			return false, nil
		}
		if r.model.waitsIn(p) {
			return false, r.observe(ctx)
		}
	}
	return true, nil
}

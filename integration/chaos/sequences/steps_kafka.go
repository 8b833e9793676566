package main

import (
	"context"
	"fmt"
)

// send sends the original, resend the latest revision, and correct a new one.
func (r *run) send(ctx context.Context, s step) error {
	revision := 0
	for _, earlier := range r.model.where(func(x *record) bool { return x.message == s.message }) {
		revision = max(revision, earlier.revision)
	}
	revision = map[string]int{"send": 0, "resend": revision, "correct": revision + 1}[s.operation.name]
	if s.variant == "unread" {
		if err := r.stop(ctx); err != nil {
			return err
		}
		return r.produce(ctx, s.message, revision, s.partition)
	}
	if err := r.produce(ctx, s.message, revision, s.partition); err != nil {
		return err
	}
	return r.settle(ctx)
}

// traffic sends a new message of another tenant through each partition.
func (r *run) traffic(ctx context.Context, _ step) error {
	r.doubtful = true
	return r.settle(ctx)
}

func (r *run) produce(ctx context.Context, m message, revision, partition int) error {
	return r.produceAs(ctx, m, revision, partition, m.payload(revision))
}

func (r *run) produceAs(ctx context.Context, m message, revision, partition int, value []byte) error {
	t, tag := r.kafka.topics[raw], len(r.model.records)+1
	rec := m.record(revision, tag)
	rec.Topic, rec.Partition, rec.Value = t.name, int32(partition)%t.partitions, value
	if err := r.kafka.client.ProduceSync(ctx, rec).FirstErr(); err != nil {
		return fmt.Errorf("producing: %w", err)
	}
	t.read[rec.Partition] = rec.Offset + 1
	r.model.records = append(r.model.records, &record{tag: tag, message: m, revision: revision, value: value, at: r.kafka.addressOf(raw, rec)})
	return nil
}

func (r *run) recreate(ctx context.Context, s step) error {
	if err := r.stop(ctx); err != nil {
		return err
	}
	old := r.kafka.topics[s.variant].id
	r.model.deleteTopic(old)
	if s.variant == raw {
		r.deletedRaw = append(r.deletedRaw, old)
	}
	return r.kafka.recreate(ctx, s.variant)
}

// retire retires the deleted raw topics that the ledger knows. A restore can undo that.
func (r *run) retire(ctx context.Context, _ step) error {
	if err := r.stop(ctx); err != nil {
		return err
	}
	for _, id := range r.deletedRaw {
		if r.model.positions[partition{id, 0}] {
			retire := []string{"topics", "retire", r.kafka.topics[raw].name + "@" + id}
			if _, err := r.mustSucceed(ctx, retire, "--assume=committed", "--recover", "--accept-gap"); err != nil {
				return err
			}
		}
	}
	return r.observeGaps(ctx)
}

// extend adds a partition. Duplicates and dead-letter need as many as raw (docs/operator/routine-work.md).
func (r *run) extend(ctx context.Context, s step) error {
	if err := r.stop(ctx); err != nil {
		return err
	}
	roles := []string{clean, duplicates, deadLetter, raw}
	return r.kafka.extend(ctx, maxPartitions, map[string][]string{"all": roles, raw: roles[1:], clean: roles[:1]}[s.variant]...)
}

func (r *run) expire(ctx context.Context, s step) error {
	r.model.expire(r.kafka.topics[s.variant].id)
	return r.kafka.expire(ctx, s.variant)
}

func (r *run) reset(ctx context.Context, s step) error {
	if err := r.stop(ctx); err != nil {
		return err
	}
	r.model.reset(s.variant == "latest")
	r.doubtful = true
	return r.kafka.reset(ctx, s.variant)
}

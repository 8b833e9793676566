package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/integration/invariants"
	"dedupledger/internal/dev/rig"
)

const intakePrefix = "intake."

// file is a record of an intake topic, with the ids under which its parts are booked.
type file struct {
	place invariants.Place
	parts []string
}

// groups returns the consumer groups, and the topics of each.
func (s *stage) groups() (names []string, topics [][]string) {
	if !s.o.split {
		return []string{s.group}, [][]string{s.raw}
	}
	return []string{s.group, s.group + "-split"}, [][]string{s.raw, {intakePrefix + s.raw[0], intakePrefix + s.raw[1]}}
}

// sendFile sends a mailbox file, whose last interchange is sometimes cut off. Its parts are booked
// like any raw record, so all laws apply to them.
func (t *traffic) sendFile(ctx context.Context, c *kgo.Client) error {
	const scope = "t0:batch"
	t.n++
	id, now := fmt.Sprint("file-", t.n), time.Now()
	topic := t.rng.IntN(len(t.s.raw))
	rec := &kgo.Record{
		Topic: intakePrefix + t.s.raw[topic], Partition: t.rng.Int32N(partitions), Key: []byte(scope), Timestamp: now.Truncate(time.Millisecond),
		Headers: []kgo.RecordHeader{{Key: idHeader, Value: []byte(id)}, {Key: "dedup-key", Value: []byte(id)}},
	}
	parts := make([]invariants.Message, 2+t.rng.IntN(4))
	for i := range parts {
		m := invariants.Order(scope, fmt.Sprint(t.n, "P", i), 5)
		m.Topic, m.Partition, m.Want.Aliases = topic, rec.Partition, []string{fmt.Sprint("hdr:", id, "/part:", i+1)}
		if t.s.o.preset {
			t.asDocument(&m)
		} else {
			m.Want = invariants.Want{Key: m.Want.Aliases[0]}
		}
		if i == 4 {
			m.Value, m.Want = m.Value[:len(m.Value)*2/3], invariants.Want{Code: "edifact.no_unz"}
		}
		parts[i], rec.Value = m, append(rec.Value, m.Value...)
	}
	if err := c.ProduceSync(ctx, rec).FirstErr(); err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	f := file{place: invariants.PlaceOf(rec)}
	for i, m := range parts {
		position := fmt.Sprint(i+1, " of ", len(parts))
		m.Headers = append(slices.Clone(rec.Headers), kgo.RecordHeader{Key: "split-origin", Value: []byte(f.place.String())},
			kgo.RecordHeader{Key: "split-sha256", Value: fmt.Appendf(nil, "%x", sha256.Sum256(rec.Value))}, kgo.RecordHeader{Key: "split-part", Value: []byte(position)})
		if m.Want.Code != "" {
			m.Headers = append(m.Headers, kgo.RecordHeader{Key: "split-refused", Value: []byte(m.Want.Code)})
		}
		t.books[id+"/"+position], f.parts = booked{m, now}, append(f.parts, id+"/"+position)
	}
	t.files = append(t.files, f)
	return nil
}

// idOf is the name under which a raw record is booked.
func idOf(r *kgo.Record) string {
	if part := invariants.Header(r, "split-part"); part != "" {
		return invariants.Header(r, idHeader) + "/" + part
	}
	return invariants.Header(r, idHeader)
}

func (t *traffic) sentFiles() []file {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.files
}

// copies counts how often raw has had each part of a file.
func (t *tail) copies(f file) (least, most int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	least = t.ids[f.parts[0]]
	for _, id := range f.parts {
		least, most = min(least, t.ids[id]), max(most, t.ids[id])
	}
	return least, most
}

// noteDeleted notes the records that were deleted with their topic before they were decided.
func (t *tail) noteDeleted(d *destroyed) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, r := range t.kept {
		t.deleted[r.id] = t.deleted[r.id] || d.undecided(r.place, r.epoch) && t.done[r.place] == 0
	}
}

// awaitFiles requires each file to have all its parts once, none of them deleted, or to lie in a recorded gap.
func (c *campaign) awaitFiles(ctx context.Context) error {
	const inGap = `select exists (select from dedup_gap g join dedup_position p using (topic_id, partition)
		where p.topic = $1 and partition = $2 and g.from_offset <= $3 and $3 < g.to_offset)`
	db, err := c.s.asAdmin(ctx)
	if err != nil {
		return err
	}
	defer db.Close(context.WithoutCancel(ctx))
	if err := c.addUnreadParts(ctx, db); err != nil {
		return err
	}
	files, gone := c.traffic.sentFiles(), 0
	for _, f := range files {
		err := rig.Until(ctx, func() (done bool, err error) {
			if least, _ := c.tail.copies(f); least > 0 && !slices.ContainsFunc(f.parts, func(id string) bool { return c.tail.deleted[id] }) {
				return true, nil
			}
			if err = db.QueryRow(ctx, inGap, f.place.Topic, f.place.Partition, f.place.Offset).Scan(&done); done {
				gone++
			}
			return done, err
		})
		if err != nil {
			return fmt.Errorf("the file %s has neither all its parts nor a gap: %w", f.place, err)
		}
	}
	for _, f := range files {
		if _, most := c.tail.copies(f); most > 1 {
			return fmt.Errorf("the file %s was split %d times", f.place, most)
		}
	}
	c.say("%d files have all their parts once, and %d lie in a gap", len(files)-gone, gone)
	return nil
}

// loseFiles has waiting files skipped or deleted.
func loseFiles(ctx context.Context, c *campaign, rng *rand.Rand) (time.Time, error) {
	all, how, err := c.away(ctx, "files")
	if err = errors.Join(err, hold(ctx, 2*time.Second)); err != nil {
		return time.Now(), err
	}
	files := c.traffic.sentFiles()
	last := files[len(files)-1].place
	if c.note("up to %s, filters %s", last, how); rng.IntN(2) == 0 {
		err = c.operate(ctx, "skip", fmt.Sprint(last.Topic, "/", last.Partition), "--to", fmt.Sprint(last.Offset+1))
	} else {
		c.filesExpired = true
		_, err = c.s.admin.DeleteRecords(ctx, offsetsOf(map[invariants.Place]int64{last: last.Offset + 1}))
	}
	return time.Now(), errors.Join(err, c.crew.startAll(all))
}

// starveRaw takes the first raw topic below its minimum ISR. The other's files must go on.
func starveRaw(ctx context.Context, c *campaign, rng *rand.Rand) (time.Time, error) {
	need := func(replicas string) error {
		_, err := c.s.admin.AlterTopicConfigs(ctx, []kadm.AlterConfig{{Name: "min.insync.replicas", Value: &replicas}}, c.s.raw[0])
		return err
	}
	c.traffic.hold(0, true)
	defer c.traffic.hold(0, false)
	b := c.s.kafka.Brokers[rng.IntN(brokers)]
	if err := errors.Join(need("3"), b.Stop(ctx)); err != nil {
		return time.Now(), err
	}
	since, before := time.Now(), len(c.traffic.sentFiles())
	within, cancel := context.WithTimeoutCause(ctx, 2*time.Minute, errors.New("the other topic's files wait too"))
	defer cancel()
	err := rig.Until(within, func() (bool, error) {
		passed := map[int32]bool{}
		for i, f := range c.traffic.sentFiles()[before:] {
			if least, _ := c.tail.copies(f); least > 0 && i > 30 && f.place.Topic == intakePrefix+c.s.raw[1] { // each process has met the first topic
				passed[f.place.Partition] = true
			}
		}
		return len(passed) == partitions, nil
	})
	c.note("the other topic went on after %s", time.Since(since).Round(time.Second))
	err = errors.Join(err, need("2"), b.Start(ctx), c.inSync(ctx))
	return time.Now(), err
}

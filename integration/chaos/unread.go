package main

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"
)

// The split stage writes to a raw topic until it is deleted, so a filter can read parts that the tail never does.

// addUnreadParts puts those parts under the laws. Most are known from their outputs. The others are
// only in the ledger and its hourly counts, and must lie in a gap:
//
//	a filter registers a part, and its raw topic is deleted
//	the filter cannot commit an offset of that topic, so the part gets no output
func (c *campaign) addUnreadParts(ctx context.Context, db *pgx.Conn) error {
	var committed, uncommitted int
	ids := c.traffic.partsByHash()
	for i := range c.destroyed {
		d := &c.destroyed[i]
		registered, err := c.registeredParts(ctx, db, d, ids)
		if err != nil {
			return fmt.Errorf("reading the parts of a deleted topic: %w", err)
		}
		committed += c.tail.addUnread(d, nil)
		uncommitted += c.tail.addUnread(d, registered)
	}
	c.say("%d parts are known only from their outputs, and %d only from the ledger", committed, uncommitted)
	return nil
}

// partsByHash returns the ids of all parts. No two have the same payload.
func (t *traffic) partsByHash() map[[sha256.Size]byte]string {
	ids := map[[sha256.Size]byte]string{}
	for _, f := range t.sentFiles() {
		for _, id := range f.parts {
			b, _ := t.book(id)
			ids[sha256.Sum256(b.message.Value)] = id
		}
	}
	return ids
}

const registeredSQL = `
select origin_offset, payload_sha256 from dedup_ledger where origin_topic = $1 and origin_partition = $2
union
select origin_offset, payload_sha256 from dedup_event where origin_topic = $1 and origin_partition = $2`

func (c *campaign) registeredParts(
	ctx context.Context, db *pgx.Conn, d *destroyed, ids map[[sha256.Size]byte]string,
) (parts []rawRecord, err error) {
	if d.from > 0 { // the log was only cut, and its offsets are in use again
		return nil, nil
	}

	var hash []byte
	place := d.at
	rows, _ := db.Query(ctx, registeredSQL, c.ids[d.at.Topic], d.at.Partition) // ForEachRow returns the error
	_, err = pgx.ForEachRow(rows, []any{&place.Offset, &hash}, func() error {
		if id, isPart := ids[[sha256.Size]byte(hash)]; isPart {
			parts = append(parts, rawRecord{place: place, id: id})
		}
		return nil
	})
	return parts, err
}

// addUnread adds the parts behind the tail's last record of d: those with an output, and further ones.
func (t *tail) addUnread(d *destroyed, further []rawRecord) (n int) {
	t.mu.Lock()
	defer t.mu.Unlock()

	parts := slices.Concat(t.parts, further)
	slices.SortFunc(parts, func(a, b rawRecord) int { return cmp.Compare(a.place.Offset, b.place.Offset) })
	for _, r := range parts {
		if partitionOf(r.place.Topic, r.place.Partition) != d.at || r.place.Offset < t.ends[d.at] {
			continue
		}
		r.epoch = d.d.epoch
		t.ends[d.at] = r.place.Offset + 1
		t.kept = append(t.kept, r)
		t.ids[r.id]++
		n++
	}
	return n
}

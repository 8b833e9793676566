package main

import (
	"context"
	"crypto/sha256"
	"fmt"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/topics"
)

const (
	floorTable = `create table message (
		key text collate "C" primary key, payload bytea not null,
		partition integer not null, "offset" bigint not null, copies integer not null)`

	// It returns the record that each key's row names.
	floorUpsert = `insert into message as m
		select * from unnest($1::text[], $2::bytea[], $3::integer[], $4::bigint[], $5::integer[])
		on conflict (key) do update set copies = m.copies + excluded.copies
		returning key, partition, "offset"`
)

// floorJob is the least that a filter with a row for each message does: the transactional copy, a
// SHA-256, and an upsert into five columns. It has no windows, audit, counts or fencing.
func (t *trial) floorJob(ctx context.Context) (*job, error) {
	j, err := t.peerJob(ctx, t.self)
	if err != nil {
		return nil, err
	}
	db, err := t.CreateDatabase(ctx, strings.ReplaceAll(j.group, "-", "_"))
	if err != nil {
		return nil, err
	}

	duplicates := "duplicates." + j.group
	j.args = []string{
		copyCommand, "-brokers", strings.Join(t.Services.KafkaBrokers, ","), "-from", t.from(), "-to", j.clean[0],
		"-group", j.group, "-sessions", strconv.Itoa(t.o.sessions), "-postgres", db.AdminURL, "-duplicates", duplicates,
	}
	j.remove = func(ctx context.Context) {
		t.DropTopics(ctx, j.clean[0], duplicates)
		t.DropDatabase(ctx, db)
	}

	if err := t.makeTopic(ctx, duplicates); err != nil {
		return nil, err
	}
	return j, onDatabase(ctx, db.AdminURL, func(c *pgx.Conn) error {
		_, err := c.Exec(ctx, floorTable)
		return err
	})
}

// floor is a session's table of keys. Without a connection it knows none, which gives the plain copy.
type floor struct{ conn *pgx.Conn }

func openFloor(ctx context.Context, url string) (floor, error) {
	if url == "" {
		return floor{}, nil
	}
	conn, err := pgx.Connect(ctx, url)
	if err != nil {
		return floor{}, fmt.Errorf("connecting to PostgreSQL: %w", err)
	}
	return floor{conn}, nil
}

func (f floor) close(ctx context.Context) {
	if f.conn != nil {
		_ = f.conn.Close(context.WithoutCancel(ctx)) // the process is about to end
	}
}

// floorRows has a row for each key of a batch, because one upsert cannot change a row twice.
type floorRows struct {
	keys               []string
	payloads           [][]byte
	partitions, copies []int32
	offsets            []int64

	index   map[string]int // by key
	records []int          // the first record of each key
}

func (rows *floorRows) add(i int, r *kgo.Record) {
	id, _ := topics.Last(r.Headers, topics.HeaderKey)
	key := string(r.Key) + " " + string(id)
	payload := sha256.Sum256(r.Value)
	if n, known := rows.index[key]; known {
		rows.copies[n]++
		return
	}

	rows.index[key] = len(rows.keys)
	rows.records = append(rows.records, i)
	rows.keys = append(rows.keys, key)
	rows.payloads = append(rows.payloads, payload[:])
	rows.partitions = append(rows.partitions, r.Partition)
	rows.offsets = append(rows.offsets, r.Offset)
	rows.copies = append(rows.copies, 1)
}

// resends says for each record whether another one has made its key's row.
func (f floor) resends(ctx context.Context, records []*kgo.Record) ([]bool, error) {
	resent := make([]bool, len(records))
	if f.conn == nil {
		return resent, nil
	}

	rows := floorRows{index: make(map[string]int, len(records))}
	for i, r := range records {
		rows.add(i, r)
		resent[i] = true
	}

	var key string
	var partition int32
	var offset int64
	answer, _ := f.conn.Query(ctx, floorUpsert, rows.keys, rows.payloads, rows.partitions, rows.offsets, rows.copies) // ForEachRow returns the error
	_, err := pgx.ForEachRow(answer, []any{&key, &partition, &offset}, func() error {
		i := rows.records[rows.index[key]]
		resent[i] = records[i].Partition != partition || records[i].Offset != offset
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("storing the keys: %w", err)
	}
	return resent, nil
}

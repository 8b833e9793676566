// Package outbox sends each business intention under one idempotency key.
//
// [Put] makes the key, writes it into the message's envelope and stores the result in the
// caller's PostgreSQL transaction. A [Relay] then passes those bytes to a [Sender] until
// they arrive. Delivery is at least once; the receiver drops copies by their key.
package outbox

import (
	"context"
	"embed"
	"encoding/json"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"dedupledger/internal/library"
)

// MaxPayload is the size limit of a payload in bytes.
const MaxPayload = 32 << 20

//go:embed migrations/*.sql
var migrations embed.FS

// Migrate creates or upgrades the outbox in the first schema of the search path. It is
// safe to repeat and to run concurrently.
func Migrate(ctx context.Context, pool *pgxpool.Pool) error {
	return library.Migrate(ctx, pool, migrations, "dedup_outbox_migration")
}

// DB is a pool, connection or transaction.
type DB interface {
	Exec(ctx context.Context, sql string, args ...any) (pgconn.CommandTag, error)
	Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error)
	QueryRow(ctx context.Context, sql string, args ...any) pgx.Row
}

// Message is something to send to a partner.
type Message struct {
	// Partner selects the [Agreement].
	Partner string
	// Intention identifies the business fact for this partner, such as "order/4711".
	Intention string
	// Type fills {type} in the key format.
	Type string
	// Payload is the whole message. Its key element is overwritten and may be empty.
	Payload []byte
	// Headers are sent with every attempt.
	Headers map[string]string
}

// PutResult identifies a stored message.
type PutResult struct {
	ID  int64
	Key string
	// Created is false if the intention was already stored.
	Created bool
}

// Put stores m, to be sent once tx commits. Repeating an intention returns its row, or
// [ErrPayloadChanged] if the payload differs. After an error, roll tx back.
func Put(ctx context.Context, tx pgx.Tx, m Message) (PutResult, error) {
	var r PutResult
	if len(m.Payload) > MaxPayload {
		return r, fmt.Errorf("%w: the payload exceeds 32 MiB", ErrInvalid)
	}
	err := tx.QueryRow(ctx, `select id, key, created from dedup_outbox_put($1, $2, $3, $4, $5)`,
		m.Partner, m.Intention, m.Payload, m.Type, jsonObject(m.Headers)).Scan(&r.ID, &r.Key, &r.Created)
	return r, classify(err)
}

// jsonObject encodes a parameter as text, which also works in the query modes that
// applications choose for connection poolers.
func jsonObject[V string | int](m map[string]V) string {
	text, _ := json.Marshal(m) // cannot fail for these types
	return string(text)
}

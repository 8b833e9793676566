// Package outbox sends each business intention under one idempotency key.
//
// [Put] makes the key, writes it into the message's envelope and stores the result in the
// caller's PostgreSQL transaction. A [Relay] then passes those bytes to a [Sender] until
// they arrive. Delivery is at least once; the receiver drops copies by their key.
package outbox

import (
	"context"
	"database/sql"
	"embed"
	"encoding/json"
	"fmt"
	"unicode/utf8"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"dedupledger/internal/base/library"
)

// MaxPayload is the size limit of a payload in bytes.
const MaxPayload = 32 << 20

//go:embed migrations/*.sql
var migrations embed.FS

// Migrate creates or upgrades the outbox in the first schema of the search path. It is
// safe to repeat and to run concurrently.
func Migrate(ctx context.Context, pool *pgxpool.Pool) error {
	if err := library.Migrate(ctx, pool, migrations, "dedup_outbox_migration"); err != nil {
		return err
	}
	_, err := pool.Exec(ctx, `select dedup_outbox_pin_schema()`) // the schema may have been renamed
	return classify(err)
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
	return put(m, func(query string, args ...any) pgx.Row { return tx.QueryRow(ctx, query, args...) })
}

// SQLTx is an open database/sql transaction on PostgreSQL: a *sql.Tx, a *sqlx.Tx, or
// tx.Statement.ConnPool inside GORM's Transaction.
type SQLTx interface {
	QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row
}

// PutSQL is [Put] for database/sql.
func PutSQL(ctx context.Context, tx SQLTx, m Message) (PutResult, error) {
	if _, ok := tx.(interface{ Commit() error }); !ok { // a *sql.DB would commit the message by itself
		return PutResult{}, fmt.Errorf("%w: %T is not a transaction", ErrInvalid, tx)
	}
	return put(m, func(query string, args ...any) pgx.Row { return tx.QueryRowContext(ctx, query, args...) })
}

func put(m Message, queryRow func(query string, args ...any) pgx.Row) (PutResult, error) {
	var r PutResult
	if len(m.Payload) > MaxPayload {
		return r, fmt.Errorf("%w: the payload exceeds 32 MiB", ErrInvalid)
	}
	for name, value := range m.Headers {
		if !utf8.ValidString(name) || !utf8.ValidString(value) { // JSON would replace the bytes
			return r, fmt.Errorf("%w: header %q is not valid UTF-8", ErrInvalid, name)
		}
	}
	err := queryRow(`select id, key, created from dedup_outbox_put($1, $2, $3, $4, $5)`,
		m.Partner, m.Intention, m.Payload, m.Type, jsonObject(m.Headers)).Scan(&r.ID, &r.Key, &r.Created)
	return r, classify(err)
}

// jsonObject encodes a parameter as text, which also works in the query modes that
// applications choose for connection poolers.
func jsonObject[V string | int](m map[string]V) string {
	text, _ := json.Marshal(m) // cannot fail for these types
	return string(text)
}

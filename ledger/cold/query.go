package cold

import (
	"context"
	"fmt"
	"maps"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"dedupledger/ledger"
)

// Actions lists audit events, newest first.
func (l *Ledger) Actions(ctx context.Context, q *ledger.ActionsQuery) (*ledger.AuditEvents, error) {
	return l.search.Actions(ctx, q)
}

// Action returns one audit event.
func (l *Ledger) Action(ctx context.Context, tenants ledger.Tenants, id int64) (*ledger.AuditEvent, error) {
	return l.search.Action(ctx, tenants, id)
}

// At returns what was recorded for a record address.
func (l *Ledger) At(ctx context.Context, q *ledger.AtQuery) (*ledger.At, error) {
	return l.search.At(ctx, q)
}

// Gaps lists offset ranges whose records get no output.
func (l *Ledger) Gaps(ctx context.Context, q *ledger.GapsQuery) (*ledger.Gaps, error) {
	return l.search.Gaps(ctx, q)
}

// History lists the events of a key, oldest first.
func (l *Ledger) History(ctx context.Context, q *ledger.HistoryQuery) (*ledger.History, error) {
	return l.search.History(ctx, q)
}

// Hours returns verdict counts by hour, day or month.
func (l *Ledger) Hours(ctx context.Context, q *ledger.HoursQuery) (*ledger.Hours, error) {
	return l.search.Hours(ctx, q)
}

// Loops lists keys with many duplicates.
func (l *Ledger) Loops(ctx context.Context, q *ledger.LoopsQuery) (*ledger.Loops, error) {
	return l.search.Loops(ctx, q)
}

// Scopes lists all ledger scopes.
func (l *Ledger) Scopes(ctx context.Context) (scopes []string, err error) {
	return l.primary.Scopes(ctx)
}

// LiveMonths returns the pages of each month that can hold live rows of scopes (nil means all), newest first.
func (l *Ledger) LiveMonths(ctx context.Context, scopes []string) (months []ledger.PageRange, err error) {
	return l.primary.LiveMonths(ctx, scopes)
}

// CacheEntriesIn reads the cache entries of scopes (nil means all) in a page range. It uses the
// primary, because a replica could return a row that has since been closed.
func (l *Ledger) CacheEntriesIn(ctx context.Context, in ledger.PageRange, scopes []string) (*ledger.CacheBatch, error) {
	return l.primary.CacheEntriesIn(ctx, in, scopes)
}

// Registrations finds rows by key, key prefix or payload hash.
func (l *Ledger) Registrations(ctx context.Context, q *ledger.RegistrationsQuery) (*ledger.Registrations, error) {
	return l.search.Registrations(ctx, q)
}

// RecordEvents lists duplicate and invalid events.
func (l *Ledger) RecordEvents(ctx context.Context, q *ledger.RecordEventsQuery) (*ledger.RecordEvents, error) {
	return l.search.RecordEvents(ctx, q)
}

// searchPool creates a separate pool, so searches never take a registration's connection.
func searchPool(ctx context.Context, c Config, id uuid.UUID) (*pgxpool.Pool, error) {
	c.MaxConns, c.StatementTimeout = c.SearchConns, c.SearchTimeout
	if c.SearchURL != "" {
		c.URL, c.Password, c.Files = c.SearchURL, c.SearchPassword, nil
	}
	config, err := poolConfig(c)
	if err != nil {
		return nil, fmt.Errorf("postgres.search_url: %w", err)
	}
	maps.Copy(config.ConnConfig.RuntimeParams, map[string]string{
		"application_name": "dedup-search", "default_transaction_read_only": "on",
	})
	if c.SearchURL != "" {
		config.AfterConnect = sameLedger(id)
	}
	pool, err := pgxpool.NewWithConfig(ctx, config)
	if err != nil {
		return nil, fmt.Errorf("creating the PostgreSQL search pool: %w", err)
	}
	return pool, nil
}

// sameLedger refuses a server that holds a different ledger.
func sameLedger(id uuid.UUID) func(context.Context, *pgx.Conn) error {
	return func(ctx context.Context, conn *pgx.Conn) error {
		var its uuid.UUID
		if err := conn.QueryRow(ctx, "select ledger_id from dedup_meta").Scan(&its); err != nil {
			return fmt.Errorf("reading the ledger's id: %w", err)
		}
		if its != id {
			return fmt.Errorf("%w: postgres.search_url points to ledger %s but postgres.url to ledger %s: use a replica of postgres.url", ledger.ErrSchema, its, id)
		}
		return nil
	}
}

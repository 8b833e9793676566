package crash

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"dedupledger/integration/ledgerdb"
	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/hung"
	"dedupledger/ledger/cold"
	"dedupledger/ledger/hot"
	"dedupledger/migrations"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// world is what the lanes share: a real PostgreSQL and a real Redis.
type world struct {
	template *ledgerdb.Template
	redis    string // host:port
	log      *slog.Logger
	table    *table
	keyer    keyer

	mu     sync.Mutex
	faults []error
}

// report keeps what went wrong.
func (w *world) report(err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.faults = append(w.faults, err)
}

func (w *world) wrong() []error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.faults
}

// tables are those that PostgreSQL loses commits of.
var tables = []string{"ledger", "sighting", "pack", "hour", "position", "gap"}

// poison makes the ledger reject a key as it does data that its tables cannot
// take.
const poison = `
create function crash_poison() returns trigger language plpgsql as $$
begin
	raise exception 'a key that no table takes' using errcode = '22000';
end $$;
create trigger crash_poison before insert on dedup_ledger for each row when (new.key like 'hdr:poison%') execute function crash_poison();
`

func newWorld(t *testing.T) *world {
	t.Helper()
	ctx := context.WithoutCancel(t.Context())
	// Containers reach this suite through DEDUP_TEST_*, as make sets them. That keeps
	// the Docker client out of the race build.
	t.Setenv(devservices.EnvServices, devservices.ServicesNative)
	services, err := devservices.Start(ctx, devservices.Options{})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, services.Close()) })
	template, err := ledgerdb.NewTemplate(ctx, services, createSchema)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, template.Drop(ctx)) })
	w := &world{template: template, redis: services.RedisAddr, table: newTable(), log: slog.New(slog.DiscardHandler)}
	w.keyer, err = newKeyer()
	require.NoError(t, err)
	if to := os.Getenv("CRASH_LOG"); to != "" {
		f, err := os.Create(to)
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, f.Close()) })
		w.log = slog.New(slog.NewTextHandler(f, &slog.HandlerOptions{Level: slog.LevelDebug}))
	}
	return w
}

func createSchema(ctx context.Context, url string) error {
	if err := migrations.Up(ctx, url, migrations.Options{}); err != nil {
		return err
	}
	conn, err := pgx.Connect(ctx, url)
	if err != nil {
		return err
	}
	statements := []string{poison}
	for _, set := range []string{"kept", "later"} { // into which PostgreSQL is put back, and out of it
		for _, table := range tables {
			statements = append(statements, fmt.Sprintf("create table %s_%s as select * from dedup_%s", set, table, table))
		}
	}
	_, err = conn.Exec(ctx, strings.Join(statements, ";"))
	return errors.Join(err, conn.Close(ctx))
}

// stores are one lane's ledger. In a shared one, a filter would take the other lanes' topics
// for predecessors of its own.
type stores struct {
	db    *devservices.Database
	cold  *cold.Ledger
	hot   *hot.Hot
	admin *pgxpool.Pool
}

func (w *world) openStores(ctx context.Context) (s stores, err error) {
	if s.db, err = w.template.Copy(ctx, "dedup_crash_"+uuid.NewString()[:8]); err != nil {
		return s, err
	}
	if s.admin, err = pgxpool.New(ctx, s.db.AdminURL); err != nil {
		return s, err
	}
	connection := cold.Config{
		URL: s.db.AppURL, MaxConns: 3, KeepPerKey: 1_000_000,
		ConnectTimeout: hung.Limit, StatementTimeout: hung.Limit, SearchTimeout: hung.Limit,
	}
	if s.cold, err = cold.Open(ctx, connection); err != nil {
		return s, err
	}
	s.hot, err = hot.Open(hot.Config{Addrs: []string{w.redis}, Prefix: "crash:", LedgerID: s.cold.ID().String(), Timeout: 5 * time.Second, Compact: true})
	return s, err
}

func (s stores) drop(ctx context.Context) error {
	s.cold.Close()
	s.admin.Close()
	return errors.Join(s.hot.Close(), s.db.Drop(ctx))
}

package cold_test

import (
	"context"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/base/wait"
	"dedupledger/internal/dev/hung"
	"dedupledger/ledger"
)

// A later schema may add fields of any type to the record, while this program keeps running.
func TestLinesGainFieldsUnderARunningProgram(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	everyLoop := func() {
		for _, l := range loops {
			l.prepare(s, 4, 2)()
		}
	}
	everyLoop() // plans the statements with the old type

	b.exec("alter type dedup_line_2 add attribute later_text text")
	everyLoop()

	b.exec("alter type dedup_line_2 add attribute later_time timestamptz")
	first := ask{key: "k", payload: "a", attempt: "-1"}
	second := ask{key: "k", payload: "a", attempt: "-2"}
	require.Equal(t, []string{"NEW 0", "SEEN 1"}, b.asked(first, second))

	b.exec("alter type dedup_line_2 add attribute later_list integer[]")
	require.Equal(t, []ledger.Imported{ledger.Entered}, b.importFiles(importedOrder(0, time.Now().Add(-time.Hour))))
	require.NoError(t, b.probe())
}

func TestLinesGainAFieldDuringAStatement(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	holder, err := pgx.Connect(t.Context(), b.url(""))
	require.NoError(t, err)
	defer holder.Close(context.WithoutCancel(t.Context()))

	ctx, cancel := context.WithTimeout(t.Context(), hung.Limit)
	defer cancel()
	growOnceAwaited := func(field string) error {
		err := wait.Until(ctx, 5*time.Millisecond, func() (waits bool, err error) {
			const sql = "select exists (select from pg_locks where not granted and pg_backend_pid() = any(pg_blocking_pids(pid)))"
			err = holder.QueryRow(ctx, sql).Scan(&waits)
			return waits, err
		})
		if err == nil {
			_, err = holder.Exec(ctx, `alter type dedup_line_2 add attribute "`+field+`" text; commit`)
		}
		return err
	}

	for _, l := range loops {
		l.prepare(s, 4, 4)() // plans the statements with the old type
		send := l.prepare(s, 4, 4)
		_, err := holder.Exec(ctx, "begin; select from dedup_scope for update")
		require.NoError(t, err)

		committed := make(chan error, 1)
		go func() { committed <- growOnceAwaited(l.name) }()
		send()
		require.NoError(t, <-committed)
	}
}

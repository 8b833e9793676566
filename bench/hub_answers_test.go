package main

import (
	"flag"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/base/wait"
	"dedupledger/topics"
)

var storedAnswers = flag.Int("answers", 0, "the answers for feeds that the working tree's hub has in BenchmarkKinds")

// uploadHeaders are those of the nth file from a folder watcher.
func uploadHeaders(n int64) []kgo.RecordHeader {
	return []kgo.RecordHeader{
		{Key: topics.HeaderSender, Value: fmt.Append(nil, "partner", n%100)},
		{Key: topics.HeaderFileName, Value: fmt.Append(nil, "upload-", n)},
		{Key: topics.HeaderTransferID, Value: fmt.Appendf(nil, "%026d", n)},
	}
}

// storeAnswers gives the hub's tenants n answers, half of them wide. It waits for their receipts, so that those are not measured.
func (h *hub) storeAnswers(n int) {
	const insert = `
insert into dedup_action (actor, kind, scope, key, place, reason, detail)
select 'clerk', 'feed.answer', 'tenant' || i % $2 || ':as2',
       case when i % 2 = 0 then 'feed:' || left(md5(i::text), 16)
            else 'content:' || left(md5(i::text), 16) || ':' || encode(sha256(i::text::bytea), 'hex') end,
       'counts', 'a stock list',
       '{"outcome": "done", "feed": {"sender": "partner", "name": "stock.csv"}}'
from generate_series(1, $1::integer) i`
	const written = `select count(*) from dedup_decision where kind = 'feed.answer' and written_to <> ''`

	ctx := h.b.Context()
	conn, err := pgx.Connect(ctx, h.Database.OwnerURL)
	require.NoError(h.b, err)
	defer conn.Close(ctx)
	_, err = conn.Exec(ctx, insert, n, scopes)
	require.NoError(h.b, err)

	require.NoError(h.b, wait.Until(ctx, time.Second, func() (bool, error) {
		var receipts int
		err := conn.QueryRow(ctx, written).Scan(&receipts)
		return receipts == n, err
	}))
}

package verdicts

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/hung"
	"dedupledger/internal/dev/ledgertest"
	"dedupledger/ledger/cold"
	"dedupledger/migrations"
)

var (
	firstSeed = flag.Uint64("seed", 1, "the first seed of the drawn cases")
	seeds     = flag.Uint64("seeds", 10, "how many cases to draw")

	postgres *cold.Ledger
	pool     *pgxpool.Pool
)

func TestMain(m *testing.M) {
	if err := runOnPostgres(context.Background(), m); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func runOnPostgres(ctx context.Context, m *testing.M) (err error) {
	services, err := devservices.StartEmbedded(ctx, devservices.Options{})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, services.Close()) }()
	if err = migrations.Up(ctx, services.Database.OwnerURL, migrations.Options{}); err != nil {
		return err
	}
	connection := cold.Config{
		URL:            services.Database.AppURL,
		ConnectTimeout: hung.Limit, StatementTimeout: hung.Limit, SearchTimeout: hung.Limit,
	}
	if postgres, err = cold.Open(ctx, connection); err != nil {
		return err
	}
	defer postgres.Close()
	if pool, err = pgxpool.New(ctx, services.Database.AppURL); err != nil {
		return err
	}
	defer pool.Close()
	m.Run()
	return nil
}

func TestCases(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("cases/*")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		cases, err := parseCases(string(text))
		require.NoError(t, err, file)
		t.Run(filepath.Base(file), func(t *testing.T) {
			t.Parallel()
			for _, c := range cases {
				t.Run(c.title, c.check)
				if !c.hub {
					t.Run("hub: "+c.title, c.underPreset().check)
				}
			}
		})
	}
}

// check holds every copy of the rule to the case.
func (c *verdictCase) check(t *testing.T) {
	withItems, head := c.wanted(), c.untilReleased()
	agree := func(name string, want, got []string) bool {
		return t.Run(name, func(t *testing.T) { require.Equal(t, c.with(want), c.with(got)) })
	}
	all := len(c.sends)
	single := newRun(t, c, postgres).register(0, 1)
	agree("single records", withItems, single.withItems())
	agree("explain", c.verdicts(), single.explained())
	agree("try", head.verdicts(), newRun(t, head, ledgertest.NewReference(time.Now)).tried())
	for n := 1; n <= all; n++ {
		if !agree(fmt.Sprintf("%d recovered", n), withItems, newRun(t, c, postgres).recoverFrom(single, n).register(n, all).withItems()) {
			break
		}
	}
	agree("redelivered as one chunk", withItems, single.register(0, all).withItems())

	chunk := newRun(t, c, postgres)
	agree("one chunk", withItems, chunk.register(0, all).withItems())
	agree("redelivered as single records", withItems, chunk.register(0, 1).withItems())

	reference := newRun(t, head, ledgertest.NewReference(time.Now))
	agree("reference", head.verdicts(), reference.register(0, all).verdicts())
	agree("reference redelivered", head.verdicts(), reference.register(0, all).verdicts())
}

// The look-up reads stored rows, so this is no case for one chunk.
func TestExplainFollowsADocumentToTheRowOfItsSendersID(t *testing.T) {
	t.Parallel()
	cases, err := parseCases("case\npreset hub\nsend `a note` @dedup-key=a -> NEW\nsend invoice.ubl @dedup-key=a -> DRIFT hash.not_comparable +review\n" +
		"send invoice.ubl @dedup-key=b -> NEW")
	require.NoError(t, err)
	r := newRun(t, &cases[0], postgres).register(0, 1)
	require.Equal(t, cases[0].wanted(), r.withItems())
	require.Equal(t, cases[0].verdicts(), r.explained())
}

func TestAReleaseStaysTheLastDeliveryAfterARecovery(t *testing.T) {
	t.Parallel()
	cases, err := parseCases(`case
		preset hub
		send order.edi control=1                        -> NEW
		send order.edi control=2 quantity=10 function=5 -> DRIFT correction
		send order.edi control=3 quantity=30            -> DRIFT hash.body/4 +review
		release 3 -> sent version-of=1
		send order.edi control=4 quantity=30            -> DRIFT drift.repeated`)
	require.NoError(t, err)
	r := newRun(t, &cases[0], postgres)
	r.regs = r.regs[:3]
	r.register(0, 1)
	_, err = pool.Exec(t.Context(), "update dedup_sighting set seen_at = now() where origin_topic = $1", r.topic.String())
	require.NoError(t, err)
	r.regs = r.regs[:4]
	require.Equal(t, cases[0].wanted(), r.register(3, 1).withItems())
}

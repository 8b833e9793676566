package ledgertest_test

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/ledgertest"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
	"dedupledger/ledger/hot"
)

// trusting is the two-tier ledger with law 4 broken: a live fact in Redis is the
// answer, and PostgreSQL is asked about the rest.
type trusting struct {
	*twoTiers
	hot *hot.Hot
}

func (l *trusting) Register(ctx context.Context, c *ledger.Chunk) (*ledger.Answer, error) {
	a, err := l.twoTiers.Register(ctx, c)
	if err != nil {
		return nil, err
	}
	for i := range c.Registrations {
		if len(c.Registrations[i].Keys) == 0 || a.Results[i].Refused != "" {
			continue
		}
		f, known, err := l.hot.Get(ctx, c.Registrations[i].Keys[0].Scope, c.Registrations[i].Keys[0].Key)
		if err == nil && known && !f.Closed && f.Origin != c.Registrations[i].Origin {
			e := &a.Results[i].Entry
			e.Origin, e.PayloadSHA256, e.FirstSeenAt, e.ExpiresAt = f.Origin, f.PayloadSHA256, f.FirstSeenAt, f.ExpiresAt
			a.Results[i].Inserted = false
		}
	}
	return a, nil
}

// seenFlag is the two-tier ledger with the origin replaced by a flag.
type seenFlag struct{ *twoTiers }

func (l seenFlag) Register(ctx context.Context, c *ledger.Chunk) (*ledger.Answer, error) {
	a, err := l.twoTiers.Register(ctx, c)
	if err == nil {
		for i := range a.Results {
			if !a.Results[i].Inserted && a.Results[i].Entry.Key != "" {
				a.Results[i].Entry.Origin = ledger.Origin{Ingress: ledger.IngressKafka}
			}
		}
	}
	return a, err
}

// Negative control of law 4 on real services: with facts trusted, a Redis that
// holds facts of old rows, or other rows' facts, makes wrong verdicts, and the
// same suite says so.
//
//suite:full
func TestNegativeControlFactTrusted(t *testing.T) {
	t.Parallel()
	for name, kind := range map[string]func() mischief{
		"stale": stale,
		"lying": func() mischief { return lie },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l, m := openTiers(t, healthy)
			disturb(t, m.raw, kind())
			small := ledgertest.DefaultLoad()
			small.Sequential, small.Racing = 20_000, 4_000
			_, err := small.Check(t.Context(), &trusting{l, m.hot})
			require.Error(t, err)
			require.True(t, strings.Contains(err.Error(), "by the reference") || strings.Contains(err.Error(), "is not live"), err)
		})
	}
}

//suite:full
func TestNegativeControlSeenFlag(t *testing.T) {
	t.Parallel()
	l, _ := openTiers(t, func(*testing.T, *cold.Ledger) memory { return memory{} })
	small := ledgertest.DefaultLoad()
	small.Sequential, small.Racing = 5_000, 0
	_, err := small.Check(t.Context(), seenFlag{l})
	require.ErrorContains(t, err, "by the reference")
}

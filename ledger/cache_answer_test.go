package ledger_test

import (
	"crypto/sha256"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// A fact that answers, and then each way in which it does not.
func TestAnswers(t *testing.T) {
	t.Parallel()
	local := time.Now()
	now := ledger.Clock{Postgres: time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC), Local: local}
	latest := now.Postgres.Add(10 * time.Second) // asked 10 s later
	type pair struct {
		f     ledger.CacheEntry
		c     ledger.Request
		now   ledger.Clock
		local time.Time
	}
	good := func() *pair {
		sum := sha256.Sum256([]byte("a"))
		return &pair{
			f: ledger.CacheEntry{
				Scope: "t1:api", Key: "k", Origin: ledger.Origin{Gate: ledger.IngressAPI, Attempt: "00"}, PayloadSHA256: sum,
				HashMode: ledger.HashRaw, FirstSeenAt: now.Postgres.Add(-time.Hour), ExpiresAt: latest.Add(time.Hour),
			},
			c: ledger.Request{Registration: ledger.Registration{
				Origin: ledger.Origin{Gate: ledger.IngressAPI, Client: "gw", Attempt: "1"}, Account: "t1:api",
				Keys: []ledger.Key{{Scope: "t1:api", Key: "k", Window: time.Hour}}, PayloadSHA256: sum, HashMode: ledger.HashRaw,
			}},
			now: now, local: local.Add(10 * time.Second),
		}
	}
	for name, c := range map[string]struct {
		change func(*pair)
		want   bool
	}{
		"a live row":                    {func(*pair) {}, true},
		"entry auto":                    {func(p *pair) { p.c.Entry = "auto" }, true},
		"entry api":                     {func(p *pair) { p.c.Entry = "api" }, true},
		"entry both":                    {func(p *pair) { p.c.Entry = "both" }, false},
		"entry kafka":                   {func(p *pair) { p.c.Entry = "kafka" }, false},
		"the client named the attempt":  {func(p *pair) { p.c.Named = true }, false},
		"fresh":                         {func(p *pair) { p.c.Fresh = true }, false},
		"records may feed its scope":    {func(p *pair) { p.c.Shared = true }, false},
		"a record's call":               {func(p *pair) { p.c.Origin.Gate = ledger.IngressKafka }, false},
		"no key":                        {func(p *pair) { p.c.Keys = nil }, false},
		"two keys":                      {func(p *pair) { p.c.Keys = append(p.c.Keys, p.c.Keys[0]) }, false},
		"an INVALID":                    {func(p *pair) { p.c.Reason = "key.missing" }, false},
		"a takeover":                    {func(p *pair) { p.c.Attempt = "gw/1" }, false},
		"a canonical hash is asked for": {func(p *pair) { p.c.HashMode = "edi/1" }, false},
		"the row has a canonical hash":  {func(p *pair) { p.f.HashMode = "canonical" }, false},
		"another payload":               {func(p *pair) { p.f.PayloadSHA256[0]++ }, false},
		"no fact":                       {func(p *pair) { p.f = ledger.CacheEntry{} }, false},
		"of another key":                {func(p *pair) { p.f.Key = "n" }, false},
		"of another scope":              {func(p *pair) { p.f.Scope = "t2:api" }, false},
		"a tombstone":                   {func(p *pair) { p.f.Closed = true }, false},
		"of a record":                   {func(p *pair) { p.f.Origin.Gate = ledger.IngressKafka }, false},
		"of an import":                  {func(p *pair) { p.f.Origin.Gate = ledger.IngressImport }, false},
		"no clock":                      {func(p *pair) { p.now = ledger.Clock{} }, false},
		"first seen now":                {func(p *pair) { p.f.FirstSeenAt = latest }, true},
		"first seen later than now":     {func(p *pair) { p.f.FirstSeenAt = latest.Add(time.Microsecond) }, false},
		"the window is over":            {func(p *pair) { p.f.ExpiresAt = latest }, false},
		"over since the clock was read": {func(p *pair) { p.f.ExpiresAt = now.Postgres.Add(5 * time.Second) }, false},
		"it ends within the margin":     {func(p *pair) { p.f.ExpiresAt = latest.Add(time.Second + 10*time.Millisecond) }, false},
		"it ends behind the margin":     {func(p *pair) { p.f.ExpiresAt = latest.Add(time.Second + 11*time.Millisecond) }, true},
		"a clock of yesterday, far": {func(p *pair) {
			p.local = local.Add(time.Hour)
			p.f.ExpiresAt = now.Postgres.Add(time.Hour + 6*time.Second)
		}, true},
		"a clock of yesterday, less far": {func(p *pair) {
			p.local = local.Add(time.Hour)
			p.f.ExpiresAt = now.Postgres.Add(time.Hour + 4*time.Second)
		}, false},
		"local clock before the answer's":  {func(p *pair) { p.local = local.Add(-time.Hour) }, true},
		"and its window is over by itself": {func(p *pair) { p.local = local.Add(-time.Hour); p.f.ExpiresAt = now.Postgres }, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := good()
			c.change(p)
			require.Equal(t, c.want, ledger.Answers(&p.f, &p.c, p.now, p.local))
		})
	}
}

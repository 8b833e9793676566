package ledger

import (
	"crypto/sha256"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A cache entry that answers a request, and then each way in which it does not.
func TestAnswers(t *testing.T) {
	t.Parallel()
	local := time.Now()
	now := Clock{Postgres: time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC), Local: local}
	latest := now.Postgres.Add(10 * time.Second) // asked 10 s later
	type pair struct {
		f        CacheEntry
		c        Request
		now      Clock
		local    time.Time
		attempts CacheReader
	}
	listing := struct{ CacheReader }{} // never called
	good := func() *pair {
		sum := sha256.Sum256([]byte("a"))
		return &pair{
			f: CacheEntry{
				Scope: "t1:api", Key: "k", Origin: Origin{Ingress: IngressAPI, Attempt: "00"}, PayloadSHA256: sum,
				HashMode: HashRaw, FirstSeenAt: now.Postgres.Add(-time.Hour), ExpiresAt: latest.Add(time.Hour),
			},
			c: Request{Registration: Registration{
				Origin: Origin{Ingress: IngressAPI, Client: "gw", Attempt: "1"}, TenantFlow: "t1:api",
				Keys: []Key{{Scope: "t1:api", Key: "k", Window: time.Hour}}, PayloadSHA256: sum, HashMode: HashRaw,
			}},
			now: now, local: local.Add(10 * time.Second),
		}
	}
	for name, c := range map[string]struct {
		change func(*pair)
		want   bool
	}{
		"a live row":                          {func(*pair) {}, true},
		"entry auto":                          {func(p *pair) { p.c.AllowedIngress = "auto" }, true},
		"entry api":                           {func(p *pair) { p.c.AllowedIngress = "api" }, true},
		"entry both":                          {func(p *pair) { p.c.AllowedIngress = "both" }, false},
		"entry kafka":                         {func(p *pair) { p.c.AllowedIngress = "kafka" }, false},
		"the client named the attempt":        {func(p *pair) { p.c.Named = true }, false},
		"named, and the cache lists attempts": {func(p *pair) { p.c.Named, p.attempts = true, listing }, true},
		"named, listed and claimed": {func(p *pair) {
			p.c.Named = true
			p.attempts = listing
			p.c.Reserved = true
		}, false},
		"named, listed and fresh": {func(p *pair) {
			p.c.Named = true
			p.attempts = listing
			p.c.Fresh = true
		}, false},
		"named, listed, another payload": {func(p *pair) {
			p.c.Named = true
			p.attempts = listing
			p.f.PayloadSHA256[0] = 0
		}, false},
		"fresh":                         {func(p *pair) { p.c.Fresh = true }, false},
		"records may feed its scope":    {func(p *pair) { p.c.Shared = true }, false},
		"a record's call":               {func(p *pair) { p.c.Origin.Ingress = IngressKafka }, false},
		"no key":                        {func(p *pair) { p.c.Keys = nil }, false},
		"two keys":                      {func(p *pair) { p.c.Keys = append(p.c.Keys, p.c.Keys[0]) }, false},
		"an INVALID":                    {func(p *pair) { p.c.Reason = "key.missing" }, false},
		"a takeover":                    {func(p *pair) { p.c.Attempt = "gw/1" }, false},
		"a canonical hash is asked for": {func(p *pair) { p.c.HashMode = "edi/1" }, false},
		"the row has a canonical hash":  {func(p *pair) { p.f.HashMode = "canonical" }, false},
		"another payload":               {func(p *pair) { p.f.PayloadSHA256[0]++ }, false},
		"no fact":                       {func(p *pair) { p.f = CacheEntry{} }, false},
		"of another key":                {func(p *pair) { p.f.Key = "n" }, false},
		"of another scope":              {func(p *pair) { p.f.Scope = "t2:api" }, false},
		"a tombstone":                   {func(p *pair) { p.f.Closed = true }, false},
		"of a record":                   {func(p *pair) { p.f.Origin.Ingress = IngressKafka }, false},
		"of an import":                  {func(p *pair) { p.f.Origin.Ingress = IngressImport }, false},
		"no clock":                      {func(p *pair) { p.now = Clock{} }, false},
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
			h := &HotCaller{cfg: HotCallerConfig{Hot: p.attempts}}
			require.Equal(t, c.want, h.mayAsk(&p.c) && isDuplicate(&p.f, &p.c, p.now, p.local))
		})
	}
}

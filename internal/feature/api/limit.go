package api

import (
	"maps"
	"math"
	"strconv"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
)

// maxLimiters is where idle limiters are dropped. The tokens file does not bound the users of
// an identity provider.
const maxLimiters = 2000

// limits holds this process's rate limiters.
type limits struct {
	now func() time.Time

	mu sync.Mutex
	of map[string]*rate.Limiter // by client name
}

// take charges n items, capped at one second's allowance so that a large batch can
// still pass.
func (l *limits) take(c *auth.Client, n int) *Problem {
	if c.Rate <= 0 || n <= 0 {
		return nil
	}
	limiter := l.limiter(c)
	if limiter.AllowN(l.now(), min(n, limiter.Burst())) {
		return nil
	}
	return newProblem(client.CodeRateLimited, "The client "+c.Name+" is limited to "+strconv.FormatFloat(c.Rate, 'f', -1, 64)+" items per second.")
}

func (l *limits) limiter(c *auth.Client) *rate.Limiter {
	burst := max(1, int(math.Ceil(min(c.Rate, math.MaxInt32))))
	l.mu.Lock()
	defer l.mu.Unlock()
	limiter := l.of[c.Name]
	switch {
	case limiter == nil:
		if l.of == nil {
			l.of = map[string]*rate.Limiter{}
		}
		if len(l.of) >= maxLimiters {
			maps.DeleteFunc(l.of, func(_ string, x *rate.Limiter) bool { return x.TokensAt(l.now()) >= float64(x.Burst()) })
		}
		limiter = rate.NewLimiter(rate.Limit(c.Rate), burst)
		l.of[c.Name] = limiter
	case limiter.Limit() != rate.Limit(c.Rate): // the tokens file changed
		limiter.SetLimitAt(l.now(), rate.Limit(c.Rate))
		limiter.SetBurstAt(l.now(), burst)
	}
	return limiter
}

package library

import (
	"math/rand/v2"
	"regexp"
	"time"

	"github.com/sethvargo/go-retry"
)

// Backoff returns the wait after the nth failure. It doubles from first up to limit, and
// jitter shortens it by up to half.
func Backoff(n int, first, limit time.Duration) time.Duration {
	if n < 1 {
		return 0
	}
	steps := retry.WithCappedDuration(limit, retry.NewExponential(first))
	pause, _ := steps(uint64(n - 1))
	return pause - rand.N(pause/2+1) //nolint:gosec // jitter
}

var codePattern = regexp.MustCompile(`^[a-z0-9_.-]{1,64}$`)

// Code returns code if it is well-formed, and otherwise fallback. This keeps error text,
// which may quote a payload, out of headers, tables and logs.
func Code(code, fallback string) string {
	if codePattern.MatchString(code) {
		return code
	}
	return fallback
}

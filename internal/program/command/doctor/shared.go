package doctor

import (
	"context"
	"sync"
	"time"

	"dedupledger/client"
)

const reuseFor = 10 * time.Second

// Shared adapts run to API requests. Concurrent runs would fence each other's test
// transaction, so callers take turns and share a recent result.
func Shared(run func(context.Context) (Findings, error)) func(context.Context) (*client.Findings, error) {
	var mu sync.Mutex
	var last *client.Findings
	return func(ctx context.Context) (*client.Findings, error) {
		mu.Lock()
		defer mu.Unlock()
		if last != nil && time.Since(time.Time(last.At)) < reuseFor {
			return last, nil
		}
		found, err := run(ctx)
		if err != nil {
			return nil, err
		}
		last = &client.Findings{At: client.Time(time.Now()), Items: make([]client.Finding, len(found))}
		for i, f := range found {
			last.Items[i] = client.Finding{Level: string(f.Level), Area: f.Area, Text: f.Text, Repair: f.Repair}
		}
		return last, nil
	}
}

package monitor

import (
	"context"
	"fmt"
	"time"
)

// Probe pings a service, so that /readyz never has to.
type Probe struct {
	Ping              func(context.Context) error
	Report            func(error) // receives every result
	Interval, Timeout time.Duration
}

// Run polls until ctx ends.
func (p *Probe) Run(ctx context.Context) {
	poll(ctx, p.Interval, func() {
		bounded, cancel := context.WithTimeoutCause(ctx, p.Timeout, fmt.Errorf("no answer within %s", p.Timeout))
		defer cancel()
		if err := p.Ping(bounded); ctx.Err() == nil {
			p.Report(err)
		}
	})
}

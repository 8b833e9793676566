package monitor

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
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

// PingKafka succeeds if any broker responds. It asks them concurrently, because
// kgo.Client.Ping would spend the whole timeout on one that hangs.
func PingKafka(ctx context.Context, cl *kgo.Client) error {
	brokers := cl.DiscoveredBrokers()
	if len(brokers) == 0 {
		return cl.Ping(ctx)
	}
	errs := make([]error, len(brokers))
	var wg sync.WaitGroup
	for i, b := range brokers {
		wg.Go(func() {
			req := kmsg.NewPtrMetadataRequest()
			req.Topics = []kmsg.MetadataRequestTopic{} // nil would list all topics
			_, errs[i] = b.Request(ctx, req)
		})
	}
	wg.Wait()
	if slices.Contains(errs, nil) {
		return nil
	}
	return errs[0]
}

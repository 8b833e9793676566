package traffic

import (
	"context"
	"sync/atomic"
	"time"
)

// feedEvery is how often what is due is produced.
const feedEvery = 10 * time.Millisecond

// Feeder goes on producing messages at a fixed rate, whatever becomes of them.
type Feeder struct {
	Sink *Sink
	Rate int          // messages a second
	next atomic.Int64 // number of the next message: how many there are
	stop context.CancelFunc
	done chan error
}

// Start begins behind the messages that the topic holds.
func (f *Feeder) Start(ctx context.Context, from int64) {
	f.next.Store(from)
	f.done = make(chan error, 1)
	running, stop := context.WithCancel(ctx)
	f.stop = stop
	go func() { f.done <- f.run(ctx, running) }()
}

func (f *Feeder) run(ctx, running context.Context) error {
	t := time.NewTicker(feedEvery)
	defer t.Stop()
	from, began := f.next.Load(), time.Now()
	for {
		select {
		case <-running.Done():
			return f.Sink.Flush(ctx)
		case <-t.C:
		}
		for n := f.next.Load(); n < from+Due(f.Rate, time.Since(began)); n++ {
			f.Sink.Send(ctx, n)
			f.next.Store(n + 1)
		}
	}
}

// Due is how many messages a rate makes in a time.
func Due(rate int, d time.Duration) int64 { return int64(float64(rate) * d.Seconds()) }

// End waits until all is there.
func (f *Feeder) End() error {
	f.stop()
	return <-f.done
}

// Sent is how many messages there are.
func (f *Feeder) Sent() int64 { return f.next.Load() }

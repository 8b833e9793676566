package clients

import (
	"errors"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const seedRest = 10 * time.Minute

// seedWatch takes a seed broker that times out away from its clients for seedRest. franz-go
// sends some metadata requests to each seed in turn, so a silent one would stall them again
// and again. The brokers that the cluster advertises are not affected.
type seedWatch struct {
	all []string

	mu      sync.Mutex
	silent  map[string]bool
	created map[*kgo.Client]time.Time
}

func newSeedWatch(seeds []string) *seedWatch {
	return &seedWatch{all: seeds, silent: map[string]bool{}, created: map[*kgo.Client]time.Time{}}
}

// OnNewClient implements kgo.HookNewClient.
func (w *seedWatch) OnNewClient(cl *kgo.Client) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.created[cl] = time.Now()
}

// OnClientClosed implements kgo.HookClientClosed.
func (w *seedWatch) OnClientClosed(cl *kgo.Client) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.created, cl)
}

// OnBrokerConnect implements kgo.HookBrokerConnect. err covers the dial and the first request.
func (w *seedWatch) OnBrokerConnect(b kgo.BrokerMetadata, _ time.Duration, _ net.Conn, err error) {
	if e, ok := errors.AsType[net.Error](err); !ok || !e.Timeout() || b.NodeID >= 0 || len(w.all) < 2 {
		return
	}
	for _, seed := range w.all {
		if seed == b.Host || seed == net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port))) {
			go w.set(seed, true) // the update stops the broker that calls this hook
		}
	}
}

func (w *seedWatch) set(seed string, silent bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.silent[seed] == silent {
		return
	}
	if w.silent[seed] = silent; silent {
		time.AfterFunc(seedRest, func() { w.set(seed, false) })
	}
	seeds := slices.DeleteFunc(slices.Clone(w.all), func(s string) bool { return w.silent[s] })
	if len(seeds) == 0 {
		clear(w.silent)
		seeds = w.all
	}
	for cl, at := range w.created {
		if time.Since(at) > time.Second/2 { // OnNewClient comes before the client has its seeds
			_ = cl.UpdateSeedBrokers(seeds...) // the client has already parsed these addresses
		}
	}
}

package monitor

import (
	"errors"
	"log/slog"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/base/connect"
)

// refusalTTL expires a refusal whose client has stopped retrying.
const refusalTTL = 2 * time.Minute

// Refusals tracks Kafka connections that fail on TLS or login. Clients retry silently,
// so a wrong password would otherwise go unnoticed until the last old connection
// closes.
type Refusals struct {
	explain func(error) error
	log     *slog.Logger
	now     func() time.Time

	mu      sync.Mutex
	refused map[string]refusal // by broker
}

type refusal struct {
	sentence string // compared for logging, because why contains ephemeral ports
	why      string
	at       time.Time
}

// NewRefusals tracks the errors that explain turns into a *connect.Refusal.
func NewRefusals(explain func(error) error, log *slog.Logger) *Refusals {
	return &Refusals{explain: explain, log: log, now: time.Now, refused: map[string]refusal{}}
}

// OnBrokerConnect implements kgo.HookBrokerConnect. It ignores unreachable brokers.
func (a *Refusals) OnBrokerConnect(broker kgo.BrokerMetadata, _ time.Duration, _ net.Conn, err error) {
	at := net.JoinHostPort(broker.Host, strconv.Itoa(int(broker.Port)))
	a.mu.Lock()
	defer a.mu.Unlock()
	if err == nil {
		if _, ok := a.refused[at]; ok {
			a.log.Info("Kafka accepts new connections again", "broker", at)
		}
		delete(a.refused, at)
		return
	}
	r, ok := errors.AsType[*connect.Refusal](a.explain(err))
	if !ok {
		return
	}
	why := r.Error()
	if a.refused[at].sentence != r.Sentence {
		a.log.Warn("a connection to Kafka was refused; retrying", "broker", at, "error", why)
	}
	a.refused[at] = refusal{sentence: r.Sentence, why: why, at: a.now()}
}

// Reason describes the current refusals, or returns "".
func (a *Refusals) Reason() string {
	a.mu.Lock()
	defer a.mu.Unlock()
	var all []string
	for at, r := range a.refused {
		if a.now().Sub(r.at) > refusalTTL {
			delete(a.refused, at)
			continue
		}
		all = append(all, at+": "+r.why)
	}
	slices.Sort(all)
	return strings.Join(all, "; ")
}

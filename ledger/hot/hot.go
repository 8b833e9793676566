package hot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/maintnotifications"

	"dedupledger/ledger"
)

const (
	defaultTimeout = 50 * time.Millisecond
	// perEntry extends a batch's timeout for each entry, because large pipelines take longer.
	perEntry     = 250 * time.Microsecond
	dialTimeout  = time.Second
	ioTimeout    = 5 * time.Second // the outer bound; each call's own deadline is shorter
	poolSize     = 32
	connLifetime = 30 * time.Minute
)

// Config says where Redis is and how it is used (the redis block of the
// configuration).
type Config struct {
	Addrs      []string // host:port; several are a Cluster, one is a server or a Cluster's endpoint
	MasterName string   // set: Addrs are Sentinels
	Username   string   // ACL user, or ""
	// Password, if set, is called for every connection, so it can be rotated.
	Password func() (string, error)
	// Dial makes a connection, with TLS where that is wanted; nil: without.
	Dial     func(ctx context.Context, network, addr string) (net.Conn, error)
	Prefix   string        // of every key; holds no braces
	LedgerID string        // a UUID; follows the prefix
	TTLCap   time.Duration // maximum TTL; 0 means the window's end
	Timeout  time.Duration // of one look-up; 0 means 50 ms
	Circuit  Circuit
	// FastQueue limits queued fast-durability rows; 0 disables them. If it is set, TTLCap
	// applies only to Kafka entries, because an expired API key would be NEW again.
	FastQueue int
	// Compact writes entries of Kafka records in format 2, which has no hash or duplicate count.
	Compact bool
	// StoredFormat1 says that Redis may still hold format 1 entries of any Kafka record.
	StoredFormat1 bool
	// Explain, if set, returns advice for a connection error, or "".
	Explain func(error) string
	Log     *slog.Logger // nil: nothing is logged

	// Cluster gives a Cluster behind one address the hash tags that FastQueue needs.
	Cluster bool
	// SentinelUsername is the ACL user at the Sentinels, or "".
	SentinelUsername string
	// SentinelPassword, if set, is called once, because go-redis cannot rotate it.
	SentinelPassword func() (string, error)
}

// Hot is the hot tier. It is safe for concurrent use.
type Hot struct {
	client  redis.UniversalClient
	script  *redis.Script
	base    string // prefix, ledger id and colon
	ledger  uuid.UUID
	cap     time.Duration
	timeout time.Duration
	circuit *circuit
	now     func() time.Time
	noMGet  atomic.Bool // the server has refused MGET
	prefix  string
	compact bool
	// onlyCompact says that an entry which fits format 2 cannot exist in format 1.
	onlyCompact bool

	requests  chan struct{} // one element for each call between enter and leave
	queueWait time.Duration

	outdated atomic.Pointer[ledger.OutdatedCache] // nil: no entry is

	redirect *redirector // nil unless Redis may turn out to be a Cluster

	// Used for named attempts.
	addAttempt, recall *redis.Script
	oneKeyScripts      atomic.Bool // the server has refused keys of two hash slots

	// Used by durability: fast.
	reserve, take, ack *redis.Script
	streams            []string
	fastQueue          int
	abandoned          time.Duration
}

// Open makes the client. It connects with the first call, so Redis may be down.
func Open(cfg Config) (*Hot, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	id, err := uuid.Parse(cfg.LedgerID)
	if err != nil {
		return nil, fmt.Errorf("hot: the ledger id: %w", err)
	}
	cfg = cfg.withDefaults()
	base, cluster := cfg.Prefix+cfg.LedgerID+":", cfg.tagged()
	h := &Hot{
		script:  redis.NewScript(putSource),
		base:    base,
		ledger:  id,
		cap:     cfg.TTLCap,
		timeout: cfg.Timeout,
		circuit: newCircuit(&cfg),
		now:     time.Now,
		prefix:  cfg.Prefix,
		compact: cfg.Compact,
		// With a fast queue, dedup warm writes format 1.
		onlyCompact: cfg.Compact && cfg.FastQueue == 0 && !cfg.StoredFormat1,

		requests: make(chan struct{}, requestConns), queueWait: queueWait,

		addAttempt: redis.NewScript(attemptSource), recall: redis.NewScript(recallSource),

		reserve: redis.NewScript(reserveSource), take: redis.NewScript(takeSource), ack: redis.NewScript(ackSource),
		streams: streamsOf(base, cluster), fastQueue: cfg.FastQueue, abandoned: abandonedAfter,
	}
	if err := h.connect(cfg); err != nil {
		return nil, err
	}
	return h, nil
}

// Close ends the client and its connections.
func (h *Hot) Close() error {
	err := h.client.Close()
	if h.redirect != nil {
		err = errors.Join(err, h.redirect.cluster.Close())
	}
	if err != nil {
		return fmt.Errorf("close the Redis client: %w", err)
	}
	return nil
}

// CircuitOpen reports whether the circuit breaker is open (dedup_hot_circuit_open).
func (h *Hot) CircuitOpen() bool { return h.circuit.isOpen() }

// Trouble briefly describes why Redis is not known to work, or returns "".
func (h *Hot) Trouble() string { return h.circuit.trouble() }

func (c Config) validate() error {
	var errs []error
	if len(c.Addrs) == 0 {
		errs = append(errs, errors.New("hot: no Redis address"))
	}
	if c.LedgerID == "" {
		errs = append(errs, errors.New("hot: no ledger id"))
	}
	// A {…} would send every key of the ledger to one slot of a Cluster.
	if strings.ContainsAny(c.Prefix+c.LedgerID, "{}") {
		errs = append(errs, fmt.Errorf("hot: prefix %q or ledger id %q holds a brace", c.Prefix, c.LedgerID))
	}
	if c.TTLCap < 0 || c.Timeout < 0 || c.Circuit.Errors < 0 || c.Circuit.Open < 0 {
		errs = append(errs, errors.New("hot: ttl cap, timeout and circuit settings must not be negative"))
	}
	return errors.Join(errs...)
}

func (c Config) withDefaults() Config {
	c.Timeout = cmp.Or(c.Timeout, defaultTimeout)
	c.Circuit.Errors = cmp.Or(c.Circuit.Errors, 5)
	c.Circuit.Open = cmp.Or(c.Circuit.Open, 2*time.Second)
	if c.Explain == nil {
		c.Explain = func(error) string { return "" }
	}
	c.Log = cmp.Or(c.Log, slog.New(slog.DiscardHandler))
	return c
}

func options(cfg Config) *redis.UniversalOptions {
	return &redis.UniversalOptions{
		Addrs:                      cfg.Addrs,
		MasterName:                 cfg.MasterName,
		CredentialsProviderContext: cfg.credentials,
		Dialer:                     cfg.Dial,
		// A retry inside the client would multiply the timeout; the next batch
		// is the retry.
		MaxRetries:    -1,
		DialTimeout:   max(dialTimeout, cfg.Timeout),
		DialerRetries: 1,
		ReadTimeout:   max(ioTimeout, cfg.Timeout),
		WriteTimeout:  max(ioTimeout, cfg.Timeout),
		// Each call brings its own deadline.
		ContextTimeoutEnabled: true,
		PoolSize:              poolSize,
		PipelinePoolSize:      -1, // no second pool
		PoolTimeout:           cfg.Timeout,
		// Reconnecting picks up DNS changes.
		ConnMaxLifetime:          connLifetime,
		ConnMaxLifetimeJitter:    connLifetime / 10,
		Protocol:                 2, // nothing here needs push messages
		DisableIdentity:          true,
		MaintNotificationsConfig: &maintnotifications.Config{Mode: maintnotifications.ModeDisabled},
	}
}

func (c Config) credentials(context.Context) (user, password string, err error) {
	if c.Password == nil {
		return c.Username, "", nil
	}
	if password, err = c.Password(); err != nil {
		return "", "", fmt.Errorf("read the Redis password: %w", err)
	}
	return c.Username, password, nil
}

package config

import (
	"log/slog"
	"slices"
	"time"

	"dedupledger/internal/base/connect"
	"dedupledger/internal/base/setting"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/keys/decode"
	"dedupledger/internal/keys/doctype"
	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

// Config is the configuration, complete and checked if it comes from Load.
// Printing it shows no secret.
type Config struct {
	Log        Log
	HTTP       HTTP
	OIDC       auth.OIDC // http.oidc
	Kafka      Kafka
	Topics     Topics
	Processor  Processor
	Redis      Redis
	Postgres   Postgres
	Months     Months
	Sightings  Sightings
	Duplicates Duplicates
	Archive    Archive
	Metrics    Metrics
	OTel       OTel

	SchemaRegistry SchemaRegistry

	Preset        string // rules.PresetAuto counts as rules.PresetHub until FollowLedger
	DocumentTypes []doctype.Declaration
	Formats       string
	Channels      []string
	SeparateFlows []string     // globs
	BuiltinRules  bool         // the built-in rules follow Flows
	Flows         []rules.Rule // the user's own

	Places map[string]setting.Place // source of each explicitly set key
}

// Log configures logging.
type Log struct {
	Level  slog.Level
	Format string // json, text
}

// HTTP configures the API and the health and metrics endpoints.
type HTTP struct {
	Listen    string // host:port; "" = disabled
	OpsListen string // host:port; "" = at Listen
	TLS       connect.Listener
	// TokensFile binds tokens and certificates to tenants and roles; "" = the only
	// token is the ledger's secret.
	TokensFile    string
	DefaultTenant string // assumed when a multi-tenant client gives only a flow
	UserHeader    string // names the user in requests from TrustedProxies
	// TrustedProxies are addresses and networks in CIDR notation.
	TrustedProxies []string
	MaxBody        int64 // bytes of a request
	BatchLimit     int   // items of a batch
	CallTimeout    time.Duration
	SearchTimeout  time.Duration
	ShutdownDelay  time.Duration // the API keeps serving this long after SIGTERM
}

// Kafka configures the connection and the consumer group.
type Kafka struct {
	Brokers            []string // host:port
	Group              string   // consumer group, and prefix of the transactional ids
	TLS                connect.TLS
	SASL               SASL
	ConnectionLifetime time.Duration // maximum age of a connection
	RebalanceTimeout   time.Duration
	TransactionTimeout time.Duration // above RebalanceTimeout
	SessionTimeout     time.Duration
	FetchMax           int32  // bytes per broker and client session
	FetchBudget        int64  // decompressed bytes per process
	Compression        string // none, gzip, snappy, lz4, zstd
}

// SplitGroup is the consumer group of the split stage.
func (k Kafka) SplitGroup() string { return k.Group + "-split" }

// SASL holds the Kafka credentials.
type SASL struct {
	Mechanism string // "" = no login
	Username  string // or the OAuth client ID, or the AWS access key
	Password  connect.Password
	OAuth     OAuth
}

// Principal returns the principal for ACLs, or "" if the broker derives it from the client
// certificate (ssl.principal.mapping.rules) or from a token.
func (k Kafka) Principal() string {
	switch {
	case k.SASL.Mechanism == OAuthBearer, k.SASL.Mechanism == MSKIAM:
		return ""
	case k.SASL.Mechanism != "":
		return "User:" + k.SASL.Username
	case k.TLS.CertFile != "":
		return ""
	}
	return "User:ANONYMOUS"
}

// Topics are the names and limits of topics.
type Topics struct {
	Names          topics.Names
	Intake         string            // template of the topics that the split stage reads; "" = no stage
	ScopeFrom      []string          // key, header: the first non-empty one is used; or topic
	Scopes         map[string]string // further raw topics -> their fixed tenant:flow
	IDs            map[string]string // raw topics -> their entries, as rules.ParseEntry reads them
	HeaderNames    map[string]string // standard input header name -> the sender's name
	MaxRecordBytes int64             // of the value, uncompressed
	Create         Create
}

// Create holds the settings of topics that `dedup topics ensure` creates.
type Create struct {
	Partitions          int32
	Replication         int16
	RawRetention        time.Duration
	CleanRetention      time.Duration
	DuplicatesRetention time.Duration
	DeadLetterRetention time.Duration
}

// Processor configures the filter loop.
type Processor struct {
	Enabled          bool   // false makes `dedup run` serve only the API
	Sessions         int    // client sessions in this process; see Config.Sessions
	Slot             string // auto, $ordinal or a number: SlotOn. <group>-<slot>-<i> is the transactional id
	StaticMembership bool
	BatchRecords     int // per Kafka transaction
	ChunkRecords     int // per registration statement
	BatchWait        time.Duration
	SplitInterval    time.Duration
	StallExit        time.Duration
	ShutdownGrace    time.Duration
}

// Redis is the hot tier.
type Redis struct {
	Addrs      []string // a server, Cluster nodes, or with MasterName the Sentinels
	Cluster    bool
	MasterName string
	Sentinel   Sentinel
	Username   string
	Password   connect.Password
	TLS        connect.TLS
	Prefix     string        // the ledger's id follows it
	TTLCap     time.Duration // 0 = cache entries last until the window ends
	Timeout    time.Duration
	Circuit    Circuit
	FastQueue  int // rows
}

// Sentinel is the login at the Redis Sentinels.
type Sentinel struct {
	Username string
	Password connect.Password
}

// Circuit opens after Errors failures in a row and tries again after Open.
type Circuit struct {
	Errors int
	Open   time.Duration
}

// Postgres is the cold tier.
type Postgres struct {
	URL              setting.Secret    // postgres://user@host/db?...; it may hold a password
	Password         connect.Password  // its File only; Inline is never set
	AWSIAM           bool              // log in with RDS IAM tokens
	AWSIAMHosts      map[string]string // a URL's host -> the RDS endpoint that its tokens are signed for
	SearchURL        setting.Secret    // of a replica, for searches; empty = URL
	Pool             Pool
	StatementCache   bool // false behind PgBouncer in transaction mode
	LockTimeout      time.Duration
	StatementTimeout time.Duration // above LockTimeout

	RequireSyncStandby bool // no start without a synchronous standby
}

// Pool bounds the connections of a process.
type Pool struct {
	Max            int
	Lifetime       time.Duration
	ConnectTimeout time.Duration
	TCPUserTimeout time.Duration
}

// Months are the partitions of the ledger.
type Months struct {
	Ahead int // created in advance
	Keep  int // kept in addition to the current month

	PrefixIndex  string // which months `dedup months ensure` indexes: "closed" or "all"
	PayloadIndex string // likewise, which get a payload B-tree instead of a bloom index
}

// MaxMonthsAhead is the schema's limit on months created in advance.
const MaxMonthsAhead = 24

// Sightings configures the stored duplicate events.
type Sightings struct {
	KeepPerKey    int
	LoopThreshold int // duplicates of a key per hour that count as a retry loop
}

// Duplicates configures the records in the duplicates topics.
type Duplicates struct {
	// PayloadCopies is how many SEEN copies, and how many DRIFT copies, of a message keep
	// their payload. Later ones carry only headers.
	PayloadCopies int
}

// Metrics bounds the labels of metrics.
type Metrics struct {
	Scopes int // tenant/flow pairs of dedup_scope_messages_total; 0 = no such metric
}

// Rules compiles the flows. It cannot fail after Load; otherwise the error is
// setting.Problems.
func (c *Config) Rules() (*rules.Set, error) {
	preset := rules.Preset{
		Hub:      c.Preset == rules.PresetHub || c.Preset == rules.PresetAuto,
		Channels: c.Channels,
		Separate: c.SeparateFlows,
		Splits:   c.Topics.Intake != "",
		Formats:  c.Formats,
		Types:    c.DocumentTypes,
	}
	set, err := preset.New(c.Flows, c.BuiltinRules)
	if err != nil {
		return nil, err
	}

	entries, problems := c.parseEntries()
	if len(problems) > 0 {
		return nil, problems
	}
	return set.WithEntries(entries, c.placeOfIDs()), nil
}

// FastQueue is redis.fast_queue, or 0 where no rule says durability: fast.
func (c *Config) FastQueue() int {
	for i := range c.Flows {
		if c.Flows[i].IsFast() {
			return c.Redis.FastQueue
		}
	}
	return 0
}

// SplitsAnyFlow reports whether a rule lets the split stage cut batches.
func (c *Config) SplitsAnyFlow() bool {
	return c.Preset == rules.PresetHub || slices.ContainsFunc(c.Flows, func(r rules.Rule) bool { return r.MessageLevel.Value == rules.LevelMessage })
}

// Input compiles the settings for reading raw records.
func (c *Config) Input() (topics.Input, error) {
	return decode.NewInput(c.Topics.ScopeFrom, c.Topics.HeaderNames)
}

// Router compiles the topic names.
func (c *Config) Router() (*topics.Router, error) {
	r, err := topics.New(c.Topics.Names)
	if err != nil {
		return nil, err
	}
	if r, err = r.WithFixedScopes(slices.Contains(c.Topics.ScopeFrom, topics.ScopeFromTopic), c.Topics.Scopes); err != nil {
		return nil, err
	}
	if r, err = r.WithIntake(c.Topics.Intake); err != nil {
		return nil, err
	}
	entries, _ := c.parseEntries() // Rules reports the others
	return r.WithEntries(entries.Routing()), nil
}

// Sessions returns the number of client sessions. With two, one uses PostgreSQL while the other
// polls or produces. Each needs a connection, and other work needs two.
func (c *Config) Sessions() int {
	if c.Processor.Sessions > 0 {
		return c.Processor.Sessions
	}
	return max(1, min(2, c.Postgres.Pool.Max-2))
}

// The sessions share out the process's cores, within these bounds. Much of their time is waiting,
// so even two cores need work for four. A batch is too short for more than eight.
const (
	leastFilterCores = 4
	mostFilterCores  = 8
)

// SessionCores returns how many of the process's cores one session tries to keep busy.
func (c *Config) SessionCores(cores int) int {
	shared := min(max(cores, leastFilterCores), mostFilterCores)
	return max(1, shared/c.Sessions())
}

// SessionStatements returns how many chunks a session may register at the same time. Shorter chunks
// cost more CPU, so each needs a core. Beyond one for each session, they leave half of the pool to the API and the jobs.
func (c *Config) SessionStatements(cores int) int {
	connections := c.Postgres.Pool.Max / 2 / c.Sessions()
	ownCores := min(cores, mostFilterCores) / c.Sessions()
	return max(1, min(ownCores, connections))
}

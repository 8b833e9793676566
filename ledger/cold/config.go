package cold

import (
	"cmp"
	"log/slog"
	"time"
)

// Config says where the ledger is and how long to wait for it. Zero values take
// the defaults named with each field.
type Config struct {
	// URL is postgres://user@host:port/database; never logged. Its files
	// (sslrootcert, sslcert, sslkey) are read again for every connection.
	URL string
	// Password is called for every connection, so rotation needs no restart. nil uses the URL's password.
	Password func() (string, error)
	// Files, if set, checks the URL's TLS files and names the faulty one, which the driver does not.
	Files func() error

	MaxConns         int32         // 12
	Lifetime         time.Duration // of a connection; 30 m
	ConnectTimeout   time.Duration // 5 s
	TCPUserTimeout   time.Duration // unacknowledged data ends a connection; 5 s; Linux only
	LockTimeout      time.Duration // for a scope; retried; 5 s
	StatementTimeout time.Duration // 15 s

	// SearchURL is the server for audit queries, such as a replica; "" means URL. Searches
	// always have their own lazy pool of SearchConns (4) connections.
	SearchURL string
	// SearchPassword is the Password for SearchURL, if that is set.
	SearchPassword func() (string, error)
	SearchConns    int32
	SearchTimeout  time.Duration // 5 s

	// NoStatementCache is for PgBouncer in transaction mode, where a prepared
	// statement may be asked for on a connection that never saw it. PgBouncer
	// must be told to pass or ignore our start-up parameters; where it ignores
	// them, give the role the same settings (ALTER ROLE ... SET): a wrong
	// isolation level is refused, the others are not noticed.
	NoStatementCache bool

	// RequireSyncStandby refuses to open a ledger whose commits wait for no standby.
	RequireSyncStandby bool

	// Servers is shared by all connections of a process, so that none returns to a
	// primary that another has seen replaced. nil gives each Open or Connect its own.
	Servers *Servers

	ApplicationName string // "dedup"
	KeepPerKey      int    // duplicates kept one by one, later ones are only counted; 100
	Logger          *slog.Logger
}

func (c Config) withDefaults() Config {
	set(&c.MaxConns, 12)
	set(&c.Lifetime, 30*time.Minute)
	set(&c.ConnectTimeout, 5*time.Second)
	set(&c.TCPUserTimeout, 5*time.Second)
	set(&c.LockTimeout, 5*time.Second)
	set(&c.StatementTimeout, 15*time.Second)
	set(&c.SearchConns, 4)
	set(&c.SearchTimeout, 5*time.Second)
	set(&c.KeepPerKey, 100)
	c.ApplicationName = cmp.Or(c.ApplicationName, "dedup")
	c.Servers = cmp.Or(c.Servers, &Servers{})
	c.Logger = cmp.Or(c.Logger, slog.New(slog.DiscardHandler))
	return c
}

func set[T int | int32 | time.Duration](field *T, value T) {
	if *field <= 0 {
		*field = value
	}
}

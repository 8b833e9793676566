package cold

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// Servers is what a process has learned about PostgreSQL's servers: which address answers,
// and the newest timeline. The zero value is ready for use.
type Servers struct {
	mu     sync.Mutex
	first  map[string]address // by URL: tried before the others
	newest map[string]int     // timeline by system identifier
	open   []*link
}

// address is a host of the URL and one of its IP addresses.
type address struct{ host, ip, port string }

// slowConnect is how long other addresses must have delayed a connection before the one
// that answered is tried first. Hosts that refuse at once keep their place in the URL.
const slowConnect = 500 * time.Millisecond

// attempt is one connection's way through the addresses of a URL.
type attempt struct {
	servers *Servers
	url     string
	replica bool // url is postgres.search_url
	first   address

	hosts   map[string]string // by IP address
	began   time.Time
	dialed  address
	waited  time.Duration // before the last dial
	socket  net.Conn
	settled bool // later dials are cancel requests
}

// beforeConnect completes the settings of one connection.
func (c Config) beforeConnect(ctx context.Context, conn *pgx.ConnConfig) error {
	if err := c.renew(ctx, conn); err != nil {
		return err
	}
	c.steer(&conn.Config)
	return nil
}

// steer makes a connection skip a silent host and refuse a superseded primary.
func (c Config) steer(config *pgconn.Config) {
	a := &attempt{servers: c.Servers, url: c.URL, replica: c.URL == c.SearchURL, hosts: map[string]string{}}
	a.servers.mu.Lock()
	a.first = a.servers.first[a.url]
	a.servers.mu.Unlock()
	a.reorder(config)
	config.LookupFunc = a.lookup(config.LookupFunc)
	config.DialFunc = a.dial(config.DialFunc)
	config.ValidateConnect = a.validate(config.ValidateConnect, config.RuntimeParams["default_transaction_read_only"] == "on")
	setUp := config.AfterConnect
	config.AfterConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
		a.settled = true
		if setUp != nil {
			if err := setUp(ctx, conn); err != nil {
				return err
			}
		}
		return a.connected(linkOf(conn))
	}
}

// reorder moves a.first to the front. A host has one entry per TLS mode.
func (a *attempt) reorder(config *pgconn.Config) {
	all := append([]*pgconn.FallbackConfig{{Host: config.Host, Port: config.Port, TLSConfig: config.TLSConfig}}, config.Fallbacks...)
	all = toFront(all, func(f *pgconn.FallbackConfig) bool {
		_, hostPort := pgconn.NetworkAddress(f.Host, f.Port)
		return hostPort == net.JoinHostPort(a.first.host, a.first.port)
	})
	config.Host, config.Port, config.TLSConfig, config.Fallbacks = all[0].Host, all[0].Port, all[0].TLSConfig, all[1:]
}

func (a *attempt) lookup(next pgconn.LookupFunc) pgconn.LookupFunc {
	return func(ctx context.Context, host string) ([]string, error) {
		ips, err := next(ctx, host)
		for _, ip := range ips {
			a.hosts[ip] = host
		}
		return toFront(ips, func(ip string) bool { return ip == a.first.ip }), err
	}
}

func toFront[T any](all []T, wanted func(T) bool) []T {
	front := slices.DeleteFunc(slices.Clone(all), func(v T) bool { return !wanted(v) })
	return append(front, slices.DeleteFunc(slices.Clone(all), wanted)...)
}

func (a *attempt) dial(next pgconn.DialFunc) pgconn.DialFunc {
	return func(ctx context.Context, network, addr string) (_ net.Conn, err error) {
		if a.settled {
			return next(ctx, network, addr)
		}
		if a.began.IsZero() {
			a.began = time.Now()
		}
		ip, port, _ := net.SplitHostPort(addr) // empty for a Unix socket
		a.dialed, a.waited = address{a.hosts[ip], ip, port}, time.Since(a.began)
		a.socket, err = next(ctx, network, addr)
		return a.socket, err
	}
}

// validate adds the timeline to the check of target_session_attrs. After an error the
// driver tries the next address.
func (a *attempt) validate(attrs pgconn.ValidateConnectFunc, readOnly bool) pgconn.ValidateConnectFunc {
	return func(ctx context.Context, conn *pgconn.PgConn) (err error) {
		if attrs != nil {
			err = attrs(ctx, conn)
		}
		if readOnly && errors.Is(err, pgconn.ErrReadOnlyConnection) { // by our own setting, as in the search pool
			err = pgconn.ValidateConnectTargetSessionAttrsPrimary(ctx, conn)
		}
		if _, lastResort := errors.AsType[*pgconn.NotPreferredError](err); err != nil && !lastResort {
			return err
		}
		at, failed := identify(ctx, conn)
		if failed != nil {
			return failed
		}
		conn.CustomData()[linkKey] = &link{history: at, socket: a.socket, done: conn.CleanupDone()}
		a.servers.mu.Lock()
		defer a.servers.mu.Unlock()
		return cmp.Or(a.servers.refuseOlder(at), err)
	}
}

// connected records the address that answered. A standby is not preferred, or the ledger
// would never find the primary again.
func (a *attempt) connected(k *link) error {
	s := a.servers
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.first == nil {
		s.first = map[string]address{}
	}
	switch {
	case k.standby && !a.replica:
		delete(s.first, a.url)
	case a.waited >= slowConnect:
		s.first[a.url] = a.dialed
	}
	if !a.replica { // a replica that was promoted for reporting must not displace the primary
		if err := s.follow(k.history); err != nil {
			return err
		}
	}
	s.open = append(slices.DeleteFunc(s.open, (*link).ended), k)
	return nil
}

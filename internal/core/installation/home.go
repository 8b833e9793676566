// Package installation decides whose installation a database is.
//
// The ledger ID marks everything that an installation keeps outside PostgreSQL: receipts,
// offsets, Redis keys and the archive. A copy of the database has the same ID, so only one
// database, the ledger's home, may act under it. Another one either takes over, because
// it continues the home's work, or declares itself a copy and gets an ID of its own.
package installation

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5/pgconn"
)

// Home is what a database records about its installation. dedup_read_home builds it.
type Home struct {
	Ledger uuid.UUID `json:"ledger"`
	Cache  uuid.UUID `json:"cache"` // in the Redis keys

	Here         bool      `json:"here"`         // this database is the home
	Addresses    []string  `json:"addresses"`    // of the home
	KnownAddress bool      `json:"knownAddress"` // the caller uses one of them
	Beside       bool      `json:"beside"`       // a filter found the home at work elsewhere
	Mark         uuid.UUID `json:"mark"`         // set with Beside, except by release 0.4.0

	Database  string `json:"database"`  // dedup_database
	Server    string `json:"server"`    // dedup_server; empty on a standby
	Promoted  bool   `json:"promoted"`  // it is the recorded database on another timeline
	Unchanged bool   `json:"unchanged"` // nothing shows a move or restore since it was the home

	Generation int64 `json:"generation"`
	Newest     int64 `json:"newest"` // the generation of another database that has taken over

	// Of a declared copy: the ledgers that it was copied from, and their archives.
	Originals     []uuid.UUID `json:"originals"`
	TheirArchives []string    `json:"theirArchives"`

	Topics  []Topic  `json:"topics"`
	Renames []Rename `json:"renames"` // newest first
}

// Rename is a change of the consumer group by `dedup topics adopt`.
type Rename struct {
	From string `json:"from"`
	To   string `json:"to"`
}

// Topic is a raw topic that has positions.
type Topic struct {
	Name     string    `json:"name"`
	ID       uuid.UUID `json:"id"`
	Group    string    `json:"group"`
	Outputs  []string  `json:"outputs"`
	Retired  bool      `json:"retired"`
	Original bool      `json:"original"` // filtered by the original of a declared copy
}

// filtered returns the topics that the ledger's filters read.
func (h *Home) filtered() []Topic {
	return slices.DeleteFunc(slices.Clone(h.Topics), func(t Topic) bool { return t.Retired })
}

// Claim is the argument of dedup_claim_home.
type Claim struct {
	Ledger     uuid.UUID `json:"ledger"`
	Cache      uuid.UUID `json:"cache"`
	Addresses  []string  `json:"addresses"`
	Archive    string    `json:"archive"`
	TakeOver   bool      `json:"takeOver"`
	Successor  bool      `json:"successor"` // it was promoted in place of the home's server
	Generation int64     `json:"generation"`
}

// Store is PostgreSQL. cold.ActionStore documents the methods.
type Store interface {
	Home(ctx context.Context, addresses []string) (*Home, error)
	ClaimHome(ctx context.Context, c *Claim) error
	MarkCopy(ctx context.Context, addresses []string) error
	NoteTakeover(ctx context.Context, ledger uuid.UUID, generation int64) error
	FilteredBy(ctx context.Context, group string) (bool, error)
}

// Addresses returns host:port/database for each host of a connection's settings.
func Addresses(c *pgconn.Config) (all []string) {
	for _, f := range append([]*pgconn.FallbackConfig{{Host: c.Host, Port: c.Port}}, c.Fallbacks...) {
		all = append(all, net.JoinHostPort(f.Host, strconv.Itoa(int(f.Port)))+"/"+c.Database)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

var (
	// ErrCopy refuses a database that would change what its original reads.
	ErrCopy = errors.New("this database is a copy")
	// ErrUndecided means that a database is not the home, and may still become it.
	ErrUndecided = errors.New("this database was copied, restored or moved")

	errNoFilter = fmt.Errorf("%w, and no filter has run on it since. If it replaces the original, start a filter, or run `dedup copy promote`. %s", ErrUndecided, AdviceDeclare)
)

const (
	// AdviceDeclare comes last in any advice.
	AdviceDeclare = "Only if it is a staging copy, run `dedup copy declare`, which cannot be undone"
	advice        = "Check postgres.url. If it replaces the original, stop the original's processes and run `dedup copy promote`. " + AdviceDeclare + " (docs/operator/restore-and-fail-over.md#copies)"
)

func refuse(format string, args ...any) error {
	return fmt.Errorf("%w: %s. %s", ErrCopy, fmt.Sprintf(format, args...), advice)
}

// Check returns nil if the database may change what its installation keeps elsewhere.
func (h *Home) Check() error {
	switch {
	case h.Here:
		return nil
	case h.Replaced():
		return ErrReplaced
	case h.Beside:
		return refuse("a filter found the original at work")
	case len(h.filtered()) > 0, h.outdated():
		return errNoFilter
	case h.KnownAddress:
		return nil // restored in place, and no filter could tell more
	}
	return fmt.Errorf("%w, and no API server has run on it since. If it replaces the original, start one, or run `dedup copy promote`. %s", ErrUndecided, AdviceDeclare)
}

// CheckAlone is Check for a command that a restore may need before any process has taken over.
// It also accepts a database that is at the home's address, or whose home no longer answers.
// It does not log in there: the owner's password must not go to an address that dedup_app stored.
func (h *Home) CheckAlone(ctx context.Context) error {
	err := h.Check()
	if errors.Is(err, ErrUndecided) && !h.outdated() && (h.KnownAddress || !answers(ctx, h.Addresses)) {
		return nil
	}
	return err
}

// answers reports whether one of the addresses accepts connections, or none is known.
func answers(ctx context.Context, addresses []string) bool {
	dialer := net.Dialer{Timeout: quiet}
	return len(addresses) == 0 || slices.ContainsFunc(addresses, func(address string) bool {
		if strings.HasPrefix(address, "/") {
			return true // a Unix socket of a machine that may not be this one
		}
		hostPort, _, _ := strings.Cut(address, "/")
		conn, err := dialer.DialContext(ctx, "tcp", hostPort)
		if err == nil {
			_ = conn.Close()
		}
		return err == nil || ctx.Err() != nil
	})
}

package installation

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"
)

// Kafka is the cluster as a process's settings see it.
type Kafka interface {
	// Uses reports whether the settings read or write a topic of that name.
	Uses(topic string) bool
	// Clean returns a raw topic's clean topic, or "" if the settings do not read it.
	Clean(raw string) string
	TopicIDs(ctx context.Context) ([]uuid.UUID, error)
	Group(ctx context.Context) (*Group, error)
}

// Group is the state of the configured consumer group.
type Group struct {
	Members int
	Offsets int64                // their sum
	Ledgers map[string]uuid.UUID // that committed them, by topic
}

// Gate admits a process or command to a database.
type Gate struct {
	Store     Store
	Addresses []string
	Archive   string // its location, if one is configured
	Redis     bool   // is configured
	Fast      bool   // a flow has durability: fast

	Kafka Kafka // nil unless the caller writes to Kafka
	Group string
	// Linger is how long a stopped filter stays a member of its group.
	Linger time.Duration
	Log    *slog.Logger

	firstLook *Group
	lookedAt  time.Time
}

// Admit returns the Home once a filter or API server may run. It takes over if the
// database continues the home's work. Call it again after any error but ErrCopy.
func (g *Gate) Admit(ctx context.Context) (*Home, error) {
	h, err := g.Store.Home(ctx, g.Addresses)
	if err == nil {
		err = g.CheckApart(ctx, h)
	}
	if err != nil || h.Here {
		return h, err
	}
	cache := h.Cache
	switch proven, err := g.continues(ctx, h); {
	case err != nil:
		return h, err
	case proven || h.KnownAddress:
	case g.Redis && g.Fast:
		return h, refuse("nothing shows that it replaces the original, and fast flows cannot run without the original's keys in Redis")
	default: // the original may be running, and must not read this database's keys
		cache = uuid.New()
	}
	if err := g.Store.ClaimHome(ctx, &Claim{Ledger: h.Ledger, Cache: cache, Addresses: g.Addresses, Archive: g.Archive, TakeOver: true}); err != nil {
		return h, err
	}
	g.Log.Warn("this database was restored or moved, and takes over the ledger", "former_addresses", h.Addresses, "keeps_cache", cache == h.Cache)
	if h, err = g.Store.Home(ctx, g.Addresses); err == nil {
		err = h.Check()
	}
	return h, err
}

// continues returns an error unless the database may take over. proven means that it reads
// the home's own topics in the home's place. Otherwise it shares nothing in Kafka.
func (g *Gate) continues(ctx context.Context, h *Home) (proven bool, err error) {
	filtered := h.filtered()
	switch {
	case h.Beside, g.Kafka == nil && len(filtered) > 0:
		return false, h.Check()
	case g.Kafka == nil:
		return false, nil
	}
	ours := slices.DeleteFunc(slices.Clone(filtered), func(t Topic) bool {
		clean := g.Kafka.Clean(t.Name)
		return t.Group != g.Group || clean == "" || len(t.Outputs) > 0 && !slices.Contains(t.Outputs, clean)
	})
	if len(ours) == 0 && len(filtered) > 0 {
		return false, refuse("its original filters %s in the group %s, and these settings have another group or other topics", filtered[0].Name, filtered[0].Group)
	}
	if running, err := g.Store.FilteredBy(ctx, g.Group); err != nil || running {
		return running, err // the filter of an earlier release has taken over
	}
	group, err := g.Kafka.Group(ctx)
	if err != nil {
		return false, err
	}
	// A backup can be older than its ledger's first position.
	var elsewhere string
	for topic, ledger := range group.Ledgers {
		if ledger == h.Ledger && g.Kafka.Clean(topic) != "" {
			proven = true
		} else if ledger == h.Ledger {
			elsewhere = topic
		}
	}
	if !proven && len(ours) == 0 && elsewhere != "" {
		return false, refuse("its original filters %s in the group %s, and these settings have other topics", elsewhere, g.Group)
	}
	if err := g.awaitOriginal(ctx, h, group); err != nil || proven {
		return proven, err
	}
	return g.anyExists(ctx, ours)
}

// quiet is how long the group's offsets must stand still if the original does not answer.
const quiet = 2 * time.Second

// awaitOriginal returns nil once the group's members cannot be at work on another database.
// After a failover, filters that still wait for the dead server stay members.
func (g *Gate) awaitOriginal(ctx context.Context, h *Home, now *Group) error {
	if now.Members == 0 || h.KnownAddress {
		return nil
	}
	if g.firstLook == nil {
		g.firstLook, g.lookedAt = now, time.Now()
	}
	waited := time.Since(g.lookedAt)
	committing := now.Offsets != g.firstLook.Offsets
	switch {
	case waited >= quiet && !committing && !answers(ctx, h.Addresses):
		return nil
	case waited < g.Linger+quiet:
		return fmt.Errorf("%w, and the group %s still has members: waiting until the original's filters have left it. %s", ErrUndecided, g.Group, adviceDeclare)
	}
	if err := g.Store.MarkCopy(ctx, g.Addresses); err != nil {
		return err
	}
	if h, err := g.Store.Home(ctx, g.Addresses); err != nil || h.Here {
		return err // the members are this database's own
	}
	return refuse("the original's filters are running in the group %s", g.Group)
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

func (g *Gate) anyExists(ctx context.Context, topics []Topic) (bool, error) {
	ids, err := g.Kafka.TopicIDs(ctx)
	return slices.ContainsFunc(topics, func(t Topic) bool { return slices.Contains(ids, t.ID) }), err
}

// CheckApart refuses a declared copy whose settings name its original's group or topics.
// In another cluster, the same names are harmless.
func (g *Gate) CheckApart(ctx context.Context, h *Home) error {
	if len(h.Originals) == 0 || g.Kafka == nil {
		return nil
	}
	group, err := g.Kafka.Group(ctx)
	if err != nil {
		return err
	}
	theirs := slices.DeleteFunc(slices.Clone(h.Topics), func(t Topic) bool { return !t.Original })
	sameCluster, err := g.anyExists(ctx, theirs)
	if err != nil {
		return err
	}
	shared := map[string]bool{}
	for _, ledger := range group.Ledgers {
		if slices.Contains(h.Originals, ledger) {
			sameCluster, shared["the group "+g.Group] = true, true
		}
	}
	for _, t := range theirs {
		if t.Group == g.Group {
			shared["the group "+g.Group] = true
		}
		for _, name := range append([]string{t.Name}, t.Outputs...) {
			if g.Kafka.Uses(name) {
				shared[name] = true
			}
		}
	}
	if !sameCluster || len(shared) == 0 {
		return nil
	}
	names := slices.Sorted(maps.Keys(shared))
	return fmt.Errorf("%w, and its settings share %s with the original: give it its own kafka.group, topics.raw, topics.clean, "+
		"topics.duplicates and topics.dead_letter (docs/restore.md#copies)", ErrCopy, strings.Join(names[:min(len(names), 5)], ", "))
}

// keepEvery is how soon a running process records a restart, failover or restore.
const keepEvery = 5 * time.Second

// Record notes that an admitted process uses this database. Whatever database of the same
// ledger answers at its address later is the home too.
func (g *Gate) Record(ctx context.Context, h *Home) {
	ctx, cancel := context.WithTimeout(ctx, keepEvery)
	defer cancel()
	if err := g.Store.ClaimHome(ctx, &Claim{Ledger: h.Ledger, Cache: h.Cache, Addresses: g.Addresses, Archive: g.Archive}); err != nil {
		g.Log.Debug("recording the ledger's home failed", "error", err) // others report the outage
	}
}

// Keep calls Record until ctx ends.
func (g *Gate) Keep(ctx context.Context, h *Home) {
	tick := time.NewTicker(keepEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			g.Record(ctx, h)
		}
	}
}

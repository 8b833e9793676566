package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"dedupledger/integration/chaos/hazard"
)

// slowCommits requires that the filters queue for a busy scope instead of dropping their batches.
func slowCommits(ctx context.Context, c *campaign, rng *rand.Rand) (time.Time, error) {
	db, err := c.s.asAdmin(ctx)
	if err != nil {
		return time.Now(), err
	}
	defer db.Close(context.WithoutCancel(ctx))
	before, d := c.lockedOut(), between(rng, 15*time.Second, 25*time.Second)
	if _, err := db.Exec(ctx, hazard.SlowCommits); err != nil {
		return time.Now(), fmt.Errorf("slowing commits: %w", err)
	}
	held := hold(ctx, d)
	dropped := c.lockedOut() - before
	c.note("%s, %d partitions set aside", d.Round(time.Second), dropped)
	// After another fault, a lock may really be stuck. And until a session has seen a slow commit, a
	// holder that queues for a second scope looks stuck, so each partition may be set aside once.
	allowed := 0
	for _, name := range c.s.raw {
		allowed += c.s.width(name)
	}
	if !c.mixed && dropped > allowed {
		c.unsettled = append(c.unsettled, fmt.Errorf("under slow commits, partitions were set aside %d times for a lock that was not stuck", dropped))
	}
	_, err = db.Exec(ctx, hazard.FastCommits)
	return time.Now(), errors.Join(held, err)
}

func (c *campaign) lockedOut() (n int) {
	logs, _ := filepath.Glob(filepath.Join(c.s.dir, "filter-*.log")) // the pattern is valid
	for _, name := range logs {
		text, _ := os.ReadFile(name) // a filter may not have written yet
		n += hazard.LockedOut(text)
	}
	return n
}

// operateOnCopy erases the busiest tenant on a dump of the database. A filter then restarts and
// reads the operator topic. If it took the erasure for its own, that tenant's resends double.
func operateOnCopy(ctx context.Context, c *campaign, rng *rand.Rand) (time.Time, error) {
	s, name := c.s, fmt.Sprintf("staging_%x", rng.Uint32())
	db, err := s.primary.CreateDatabase(ctx, name)
	if err != nil {
		return time.Now(), err
	}
	dump := filepath.Join(s.dir, name+".dump")
	for _, cmd := range []*exec.Cmd{
		exec.CommandContext(ctx, "pg_dump", "-Fc", "-Z0", "-f", dump, s.url("postgres", s.primary.Addr())),
		exec.CommandContext(ctx, "pg_restore", "-d", db.AdminURL, dump),
	} {
		if said, err := cmd.CombinedOutput(); err != nil {
			return time.Now(), fmt.Errorf("%s: %w: %s", cmd.Args[0], err, said)
		}
	}
	staging := hazard.Staging{Path: s.program.Path, Production: s.config(), Copy: db, Name: name, Dir: s.dir, Note: func(string, ...any) {}}
	limited, cancel := context.WithTimeout(ctx, recoverWithin)
	defer cancel()
	refused, err := staging.Erase(limited, "t0")
	if err := errors.Join(err, db.Drop(ctx), os.Remove(dump)); err != nil {
		return time.Now(), err
	}
	since, err := termFilter(ctx, c, rng)
	c.note("refused until declared: %t", refused)
	return since, err
}

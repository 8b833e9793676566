package rollout

import (
	"context"
	"log/slog"
	"time"

	"dedupledger/internal/base/wait"
)

const (
	// noteInterval is also how long a restored ledger can be ignorant of a running process's flows.
	noteInterval = 10 * time.Second
	// SilenceLimit is how long a process counts as running after its last note.
	SilenceLimit = 3 * noteInterval
	// forgetTimeout is short, because a stop must not wait for PostgreSQL.
	forgetTimeout = time.Second
)

// Processes is the ledger's list of running processes.
type Processes interface {
	NoteProcess(ctx context.Context, name, flows string) error
	ForgetProcess(ctx context.Context, name string) error
}

// Presence tells the ledger which flows and types a process runs with. An activation replaces
// those, and doctor names the process if they are not the activated ones.
type Presence struct {
	Ledger Processes
	Rules  *KeyRules
	Name   string // unique among the running processes
	Log    *slog.Logger
}

// Note must succeed once before the process gives a verdict.
func (p *Presence) Note(ctx context.Context) error {
	return p.Ledger.NoteProcess(ctx, p.Name, p.Rules.flowsInUse())
}

// Run repeats the note until ctx ends, and then takes the process off the list. Failures need no
// warning: the PostgreSQL probe reports them, and a silent process drops off the list by itself.
func (p *Presence) Run(ctx context.Context) {
	for wait.For(ctx, noteInterval) == nil {
		if err := p.Note(ctx); err != nil {
			p.Log.Debug("the flows of this process were not noted", "error", err)
		}
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), forgetTimeout)
	defer cancel()
	if err := p.Ledger.ForgetProcess(ctx, p.Name); err != nil {
		p.Log.Debug("the stop of this process was not noted", "error", err)
	}
}

package migrations

import (
	"context"
	"fmt"
	"io"
)

// planHead warns against running the plan by hand, which would not record the
// version.
const planHead = `-- For review. Only ` + "`dedup migrate up`" + ` also records in dedup_migration what it applied.
-- All of it is one transaction, which holds its locks to its end. If a migration is pending, registrations
-- wait meanwhile. A statement's locks, scans and rewrites are listed above it.
`

// Planned is one migration, or one step after them, that Up would run.
type Planned struct {
	Name       string
	Statements []Statement
}

// The names of the steps that follow the migrations in a plan.
const (
	functionsName = "functions"
	afterName     = "after every run"
)

// Plan returns the statements that Up would run, in order, without running them.
func Plan(ctx context.Context, url string) ([]Planned, error) {
	have, err := versionAt(ctx, url)
	if err != nil {
		return nil, err
	}
	known, err := sources()
	if err != nil {
		return nil, err
	}
	var all []Planned
	for _, s := range known {
		if s.Version <= have {
			continue
		}
		parts, err := statements(s)
		if err != nil {
			return nil, err
		}
		all = append(all, Planned{s.Name, parts})
	}
	if have < Version() {
		all = append(all, Planned{functionsName, functionStatements()})
	}
	last, _, err := annotated(after)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", afterName, err)
	}
	return append(all, Planned{afterName, []Statement{last}}), nil
}

// WritePlan writes a summary, then the SQL with each statement's locks, scans and rewrites.
func WritePlan(w io.Writer, planned []Planned) error {
	if _, err := io.WriteString(w, summary(planned)+planHead); err != nil {
		return fmt.Errorf("writing the plan: %w", err)
	}
	for _, p := range planned {
		if _, err := fmt.Fprintf(w, "\n-- %s\n", p.Name); err != nil {
			return fmt.Errorf("writing the plan: %w", err)
		}
		for _, s := range p.Statements {
			if _, err := fmt.Fprintf(w, "\n-- >> %s\n%s\n", s.Says(), s.SQL); err != nil {
				return fmt.Errorf("writing the plan: %w", err)
			}
		}
	}
	return nil
}

package app

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/client"
	"dedupledger/internal/core/review"
	"dedupledger/internal/feature/actions/deadline"
	"dedupledger/internal/feature/api"
	"dedupledger/internal/feature/watch/health"
	"dedupledger/internal/feature/watch/monitor"
	"dedupledger/internal/program/command/doctor"
	"dedupledger/ledger"
)

const deadlinesInterval = 30 * time.Second

func (a *app) deadlines(kafka *kadm.Client) *deadline.Calculator {
	return &deadline.Calculator{Config: a.Config, Router: a.evaluator.Router, Kafka: kafka, ReadOnly: a.cold.ReadOnly}
}

// watchDeadlines is for filters: the Kafka user of `dedup serve` need not be able to read retentions.
func (a *app) watchDeadlines(ctx context.Context, kafka *kadm.Client) {
	a.background(ctx, "deadline monitor", monitor.Deadlines(a.deadlines(kafka), deadlinesInterval, a.reg))
}

// withDeadlines adds the deadlines of review items to the API and to the status.
func (a *app) withDeadlines(c api.Console, in *health.Installation) api.Console {
	deadlines, invalid := a.deadlines(in.Kafka), in.Invalid
	c.Deadlines = deadlines.Of
	in.Invalid = func(ctx context.Context) ([]client.Finding, error) {
		all, err := invalid(ctx)
		if err != nil {
			return nil, err
		}
		for _, f := range doctor.OpenItems(ctx, deadlines) {
			all = append(all, client.Finding{Level: string(f.Level), Area: "Review", Text: f.Text, Repair: f.Repair})
		}
		return append(all, a.recentOutcomes(ctx)...), nil
	}
	return c
}

// recentOutcomes is empty without messages. Other findings report a PostgreSQL that does not answer.
func (a *app) recentOutcomes(ctx context.Context) []client.Finding {
	t, err := a.cold.Totals(ctx, &ledger.HoursQuery{Tenants: everyTenant{}, Span: ledger.Span{Since: time.Now().Add(-time.Hour)}})
	if err != nil || len(t.Items) == 0 {
		return nil
	}
	periods := slices.DeleteFunc(t.Items, func(h ledger.Hour) bool { return h.Scope != "" })
	return []client.Finding{{Level: client.LevelOK, Area: "Messages", Text: "Since " + t.Searched.Since.Format("15:04") + " UTC: " + review.OutcomesOf(periods...).String()}}
}

type everyTenant struct{}

func (everyTenant) AllTenants() bool           { return true }
func (everyTenant) MayTenant(string) bool      { return true }
func (everyTenant) OnlyTenant() (string, bool) { return "", false }

package app

import (
	"context"

	"dedupledger/client"
	"dedupledger/internal/api"
	"dedupledger/internal/doctor"
	"dedupledger/internal/health"
)

func (a *app) consoleSources() api.Console {
	c := api.Console{Totals: a.cold.Totals, Status: func() []client.Finding { return a.ready.Findings(a.reg) }}
	c.Lag = func() []client.TopicLag { return health.Lag(a.reg) }
	if len(a.Config.Kafka.Brokers) > 0 {
		c.Doctor = doctor.Shared(func(ctx context.Context) (doctor.Findings, error) {
			return runDoctor(ctx, doctor.Options{Config: a.Config, Say: func(string, ...any) {}}, a.cold.Servers())
		})
	}
	return c
}

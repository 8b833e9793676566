package cli

import (
	"context"

	"dedupledger/internal/config"
	"dedupledger/internal/program/app"
)

// answerIDChecks is part of each command that has --accept. It comes before an activation, because a running
// filter checks a topic as soon as its entry is active. A command that may activate nothing also ends with it.
func (p *program) answerIDChecks(ctx context.Context, cfg *config.Config, accept []string) error {
	closed, err := app.AnswerIDChecks(ctx, cfg, accept)
	for _, topic := range closed {
		p.note("accepted the ID of %s, which closes its finding", topic)
	}
	return err
}

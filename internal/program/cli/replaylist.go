package cli

import (
	"context"
	"fmt"
	"io"
	"slices"

	"dedupledger/client"
	"dedupledger/internal/base/table"
	"dedupledger/internal/feature/actions"
)

func (r *replayCommand) printList(ctx context.Context, s *actions.Service) error {
	all, err := s.Replays(ctx)
	if err != nil {
		return err
	}
	p := r.p
	return p.print(client.ReplayList{Items: all}, func(w io.Writer) error {
		t := table.New(w, "ID", "STARTED", "STATE", "TOPIC", "READ", "SENT", "ACTOR", "REASON")
		for i := range all {
			v := &all[i]
			safeRow(t, v.ID, v.StartedAt, actions.ShownState(v), v.Topic, fmt.Sprintf("%d of %d", v.Done, v.Total), v.Counts.New+v.Counts.Released, v.Actor, v.Reason)
		}
		err := t.Flush()
		for i := range all {
			if slices.Contains(all[i].Notes, actions.AwaitsFilter) {
				p.note("%s: %s", all[i].ID, actions.AwaitsFilter)
			}
		}
		return err
	})
}

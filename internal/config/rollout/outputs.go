package rollout

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// MovedOutput is a filtered topic to which a configuration gives another clean topic.
type MovedOutput struct {
	Topic string `json:"topic"`
	Was   string `json:"was"` // the topics that it has written, and would no longer write
	Is    string `json:"is"`
}

func (m MovedOutput) String() string {
	return fmt.Sprintf("%s has gone to %s so far, and goes to %s under this configuration; "+
		"move its consumers, or change topics.raw or topics.clean back", m.Topic, m.Was, m.Is)
}

// MovedOutputs compares the clean topics of a configuration with the outputs that the positions name.
func MovedOutputs(router *topics.Router, positions []ledger.PartitionState) (moved []MovedOutput) {
	written := map[string][]string{}
	for i := range positions {
		if p := &positions[i]; !p.Retired && !p.Intake {
			written[p.Topic] = slices.AppendSeq(written[p.Topic], maps.Keys(p.Outputs))
		}
	}

	for _, topic := range slices.Sorted(maps.Keys(written)) {
		route, err := router.Route(topic)
		if err != nil || slices.Contains(written[topic], route.Clean) {
			continue
		}

		was := slices.DeleteFunc(written[topic], func(output string) bool { return output == topic || route.MayWrite(output) })
		if slices.Sort(was); len(was) > 0 {
			moved = append(moved, MovedOutput{Topic: topic, Was: strings.Join(slices.Compact(was), ", "), Is: route.Clean})
		}
	}
	return moved
}

func (m *KeyRules) movedOutputs(ctx context.Context, l Activator) ([]MovedOutput, error) {
	positions, err := l.PartitionStates(ctx)
	if err != nil {
		return nil, err
	}
	return MovedOutputs(m.router, positions), nil
}

func (a *Activation) printMoved(w io.Writer) {
	for _, moved := range a.Moved {
		_, _ = fmt.Fprintf(w, "warning: %s\n", moved)
	}
}

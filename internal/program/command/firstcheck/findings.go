// Package firstcheck checks the ID of each listed topic against the topic's first records, because
// a topic that was empty at its activation had none. A finding is stored until a person answers it.
package firstcheck

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"dedupledger/client"
	"dedupledger/internal/config"
	"dedupledger/internal/core/idresult"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/program/command/setup"
)

// Store keeps the checks and their answers.
type Store interface {
	IDChecks(context.Context) (map[string]idresult.Row, error)
	SaveIDCheck(context.Context, *idresult.Row) error
	AnswerIDCheck(context.Context, *idresult.Row) error
}

// identity is what gives a record its key.
func identity(topic string, e *rules.Entry) string {
	return fmt.Sprintf("%q %q %q", e.ID, e.Tenant, e.FlowOf(topic))
}

func isOpen(c *idresult.Row, entry string) bool {
	return c.Finding != "" && c.Entry == entry && !isAccepted(c, entry)
}

// isLasting reports whether a row has a finding that later records do not end.
func isLasting(c *idresult.Row) bool { return c.Finding != "" && c.Settings != "" }

// isAccepted ignores case, because older key versions store the names of headers in lower case.
func isAccepted(c *idresult.Row, entry string) bool { return strings.EqualFold(c.Accepted, entry) }

// Open returns the findings about the active entries that nobody has answered.
func Open(ctx context.Context, store Store, active rules.Entries) (found []client.Finding, err error) {
	if len(active) == 0 {
		return nil, nil
	}
	checks, err := store.IDChecks(ctx)
	for _, topic := range active.IDs().ListedTopics() {
		c := checks[topic]
		entry := active[topic]
		if isOpen(&c, identity(topic, &entry)) {
			why, _, _ := strings.Cut(c.Finding, "\n")
			found = append(found, client.Finding{
				Level: client.LevelWarn, Area: "IDs",
				Text:   fmt.Sprintf("The records of %s speak against its ID: %s", topic, strings.TrimSuffix(why, ".")),
				Repair: "dedup doctor prints the answers; if the ID is right as it is, dedup config activate --accept " + topic,
			})
		}
	}
	return found, err
}

// Unanswered returns a stored finding with the commands that answer it, unless the file has an answer
// that the filter has yet to check. Both may be empty.
func Unanswered(c *config.Config, stored *idresult.Row) (why, choices string) {
	e, _ := c.Entry(stored.Topic)
	e.CheckIgnore = union(stored.Ignored, e.CheckIgnore)
	isOfFile := strings.EqualFold(stored.Entry, identity(stored.Topic, &e)) && stored.Settings == settingsOf(stored.Topic, &e, c.Flows)
	if isOfFile && isOpen(stored, stored.Entry) {
		why, choices, _ = strings.Cut(stored.Finding, "\n")
	}
	return why, choices
}

// HasAnswers reports whether Answer may have something to store.
func HasAnswers(c *config.Config, accept []string) bool {
	for topic := range c.Topics.IDs {
		if e, _ := c.Entry(topic); len(e.CheckIgnore) > 0 || slices.Contains(accept, topic) {
			return true
		}
	}
	return false
}

// Answer stores each check_ignore of a file, which the filters' files may lack, and the topics of
// --accept. That flag counts only if there is something to overrule, so that an empty topic is still checked.
func Answer(ctx context.Context, store Store, read setup.ReadLatest, c *config.Config, accept []string) (closed []string, err error) {
	checks, err := store.IDChecks(ctx)
	if err != nil {
		return nil, err
	}

	for topic := range c.Topics.IDs {
		e, _ := c.Entry(topic)
		stored := checks[topic]
		entry := identity(topic, &e)
		answer := idresult.Row{Topic: topic, Ignored: e.CheckIgnore}
		switch {
		case !slices.Contains(accept, topic), isAccepted(&stored, entry):
		case stored.Finding != "" && strings.EqualFold(stored.Entry, entry):
			answer.Accepted = entry
			closed = append(closed, topic)
		case read.ReadAll(ctx, c, []string{topic})[0].Check.Refusal != nil:
			answer.Accepted = entry
		}

		if answer.Accepted != "" || len(answer.Ignored) > 0 {
			if err := store.AnswerIDCheck(ctx, &answer); err != nil {
				return nil, err
			}
		}
	}
	slices.Sort(closed)
	return closed, nil
}

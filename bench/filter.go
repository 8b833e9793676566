package main

import (
	"context"
	"fmt"
	"maps"
	"strconv"

	"dedupledger/bench/traffic"
	"dedupledger/internal/dev/rig"
)

// filter drains the topic with `dedup run`, with everything as it is by default
// but names, addresses and the number of sessions.
func (s *stage) filter(ctx context.Context, n int) (f figures, err error) {
	h, err := s.install(ctx, strconv.Itoa(n))
	if err != nil {
		return f, err
	}
	defer h.Remove(ctx)

	if s.o.profile != "" {
		f, err = s.profiled(ctx, h)
	} else {
		f, err = drainHub(ctx, h, s.Committing(h.ID.Group(), s.o.messages))
	}
	if err != nil {
		return f, err
	}
	return f, checkAccounts(ctx, h, s.o.messages)
}

// install returns a hub that filters the stage's raw topic.
func (s *stage) install(ctx context.Context, label string) (*rig.Hub, error) {
	return s.Install(ctx, s.plainHub(s.id+"-"+label, s.id, partitions))
}

// plainHub has the built-in rules and no HTTP listener. It filters the raw topics whose last part
// the pattern matches, and creates the named ones. All that it creates has so many partitions.
func (s *stage) plainHub(name, pattern string, count int, raw ...string) rig.HubOptions {
	id := rig.ID(name)
	env := append(readingRaw(id, pattern),
		"DEDUP_LOG_LEVEL=warn", "DEDUP_HTTP_LISTEN=", "DEDUP_PROCESSOR_SLOT=0", "DEDUP_TOPICS_CREATE_PARTITIONS="+strconv.Itoa(count))
	if s.o.sessions != defaultSessions {
		env = append(env, "DEDUP_PROCESSOR_SESSIONS="+strconv.Itoa(s.o.sessions))
	}
	return rig.HubOptions{ID: id, Env: env, SetUp: append([]string{"topics", "ensure"}, raw...)}
}

// readingRaw lets several hubs filter the same raw topics, each into clean topics of its own.
func readingRaw(id rig.ID, pattern string) []string {
	return []string{`DEDUP_TOPICS_RAW=^raw-ingest\.(` + pattern + `)$`, "DEDUP_TOPICS_CLEAN=" + id.Clean("$1")}
}

// checkAccounts compares what was decided with what was sent.
func checkAccounts(ctx context.Context, h *rig.Hub, messages int64) error {
	return checkVerdicts(ctx, h, messages, traffic.Resends(messages))
}

// checkVerdicts requires that again of the messages were SEEN and the rest NEW.
func checkVerdicts(ctx context.Context, h *rig.Hub, messages, again int64) error {
	got, err := h.Verdicts(ctx)
	if err != nil {
		return err
	}
	want := map[string]int64{"NEW": messages - again}
	if again > 0 {
		want["SEEN"] = again
	}
	if !maps.Equal(got, want) {
		return fmt.Errorf("%d messages with %d resends got the verdicts %v", messages, again, got)
	}
	return nil
}

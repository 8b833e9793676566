package integration

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/devservices"
)

//suite:full
func TestADeletedRuleIsReportedWhileItIsActive(t *testing.T) {
	t.Parallel()
	b, env := newBundle(t, setup{Partitions: 1}), []string{"DEDUP_PRESET=hub", oneSession}
	b.start(t, 0, env...).term(t)
	b.writeConfig(t, setup{Flows: `- {match: "acme:*", mode: observe}`})
	require.Contains(t, b.try(t, env, "config", "flow", "acme:as2").stderr, "not the active ones")
	b.start(t, 0, env...).term(t)

	b.writeConfig(t, setup{Flows: `- {match: "beta:*", lenient: true}`})
	require.Regexp(t, `(?s)warn +rules .*lenient.*warn +rules +acme:\* .*only observed`, b.try(t, env, "doctor").stdout)

	b.writeConfig(t, setup{})
	flow := b.try(t, env, "config", "flow", "acme:as2")
	require.Regexp(t, `mode +observe +\* +the active rules`, flow.stdout)
	require.Contains(t, flow.stderr, "dedup config activate")
	doctor := b.try(t, env, "doctor").stdout
	require.Regexp(t, `warn +rules .*acme:\*.*mode observe\n.*dedup config activate`, doctor)
	require.Regexp(t, `warn +rules +acme:\* .*only observed`, doctor)

	f := b.start(t, 0, env...)
	f.awaitLog(t, "mode observe")
	f.awaitMetric(t, "dedup_observe_rules", nil, func(n float64) bool { return n == 1 })

	b.command(t, env, "config", "activate")
	f.awaitMetric(t, "dedup_observe_rules", nil, func(n float64) bool { return n == 0 })
	flow = b.try(t, env, "config", "flow", "acme:as2")
	require.Regexp(t, `mode +enforce`, flow.stdout)
	require.Empty(t, flow.stderr)
	require.NotRegexp(t, `warn +rules`, b.try(t, env, "doctor").stdout)
	b.produce(t, order("acme:as2", "1", 5), order("acme:as2", "1", 5))
	b.awaitDrained(t)
	b.requireClean(t, 1)
}

//suite:full
func TestAutoDoesNotTakeAnEmptiedDatabaseForANewHub(t *testing.T) {
	t.Parallel()
	b, auto := newBundle(t, setup{Partitions: 1}), []string{"DEDUP_PRESET=auto", oneSession}
	f := b.start(t, 0, oneSession)
	require.Equal(t, []string{"NEW"}, b.verdictsOf(t, order("acme:as2", "1", 5)))
	f.term(t)
	b.vacate(t)
	empty := func() {
		b.db = newBundle(t, setup{Unprepared: true}).db
		b.writeConfig(t, setup{})
		b.migrate(t)
	}
	const remedy = "preset: none"

	t.Log("a process without Kafka has chosen the preset")
	empty()
	b.command(t, []string{"DEDUP_PRESET=auto", "DEDUP_KAFKA_BROKERS="}, "config", "activate")
	b.act(t, 1, remedy, auto, "topics", "adopt", b.raw[0])

	empty()
	require.Regexp(t, `FAIL +rules .*\n?.*`+remedy, b.try(t, auto, "doctor").stdout)
	b.allow(t, devservices.UserFilter, b.makerRights()...)
	require.Contains(t, b.try(t, nil, "init").stderr, remedy)
	b.act(t, 1, remedy, auto, "config", "activate")
	b.act(t, 1, remedy, auto, "topics", "adopt", b.raw[0])
	b.act(t, 0, "resumes at 1", []string{"DEDUP_PRESET=none"}, "topics", "adopt", b.raw[0])

	t.Log("the adopted offsets still show that the hub is not new")
	f = b.launch(t, 0, auto...)
	f.awaitLog(t, remedy)
	b.command(t, []string{"DEDUP_PRESET=none"}, "config", "activate")
	f.awaitReady(t)
	b.produce(t, order("acme:as2", "1", 5))
	b.awaitDrained(t)
	b.requireClean(t, 1)
}

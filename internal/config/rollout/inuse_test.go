package rollout

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
)

func hubWith(flows ...string) string {
	return "preset: hub\nflows: [" + strings.Join(flows, ", ") + "]"
}

func TestTheMetricAndTheLogFollowTheRulesInUse(t *testing.T) {
	t.Parallel()
	const kept = "{match: 'kept:*', mode: observe}"
	l := ledgerOf(t, hubWith(kept))
	p, reg := l.process(t, hubWith(kept)), prometheus.NewRegistry()
	WarnObserving(p.Log, reg, p.set)
	var log strings.Builder
	p.Log = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))
	observed := func() int {
		require.NoError(t, p.Check(t.Context()))
		families, err := reg.Gather()
		require.NoError(t, err)
		return int(families[0].GetMetric()[0].GetGauge().GetValue())
	}
	require.Equal(t, 1, observed())
	require.Empty(t, log.String())

	require.True(t, l.process(t, hubWith("{match: 'new:*', mode: observe}", kept)).filters(t))
	require.Equal(t, 2, observed())
	require.Empty(t, log.String(), "for a running process, that is routine")
	restarted := l.process(t, hubWith(kept))
	restarted.Log = p.Log
	require.True(t, restarted.filters(t))
	require.Regexp(t, `new:\*.*mode observe.*dedup config activate`, log.String())

	require.True(t, l.process(t, hubWith("{match: 'new:*', mode: observe}", "{match: 'kept:*', mode: enforce}")).filters(t))
	require.Equal(t, 1, observed(), "the file's own rule was edited")

	l.mustActivate(t, hubWith(kept))
	log.Reset()
	require.Equal(t, 1, observed())
	require.Empty(t, log.String())
}

func TestAPartnerKeepsItsModeBesideAnAddedRule(t *testing.T) {
	t.Parallel()
	const own = `{match: 'a:{as2,as4}', mode: enforce}, {match: 'a:*', key: 'edifact:P/*', mode: observe},
  {match: 'b:*', key: 'edifact:P/*', mode: enforce}, {match: 'b:*', mode: observe}`
	l := ledgerOf(t, hubWith(own))
	require.True(t, l.process(t, hubWith("{match: 'new:*', lenient: true}", own)).filters(t))
	p := l.process(t, hubWith(own))
	require.True(t, p.filters(t))
	for scope, observed := range map[string]bool{"a:as4": false, "a:sftp": true, "b:sftp": false} {
		flow, _ := p.set.Flow(scope)
		require.Equal(t, observed, flow.Decide("edifact:P/H/1").Observe, scope)
	}
	require.Len(t, p.set.Observing(), 2)
}

func TestAnActivationPrintsOnlyRealDifferences(t *testing.T) {
	t.Parallel()
	const topic, a, b = "\ntopics: {scopes: {t: 'x:t'}}", "{match: 'a:*', lenient: true}", "{match: 'a:x', lenient: false}"
	for name, c := range map[string]struct {
		was, is string
		want    []string
	}{
		"a topic and a rule":      {hubWith(), hubWith(a) + topic, []string{"t=x:t", "lenient"}},
		"a topic less":            {hubWith() + topic, hubWith(a), []string{"lenient", "t=x:t"}},
		"a rule for all":          {hubWith(), hubWith("{match: '*:*', lenient: true}") + "\ntopics: {intake: 'in.{raw}'}", []string{"lenient true", "message_level"}},
		"a second rule of a glob": {hubWith(a), hubWith("{match: 'a:*', oftp1: true}", a, b), []string{"oftp1", "a:x"}},
		"a tenant joins a rule":   {hubWith(a), hubWith("{match: '{a,b}:*', lenient: true}"), []string{" b:*"}},
		"another order":           {hubWith(a, b), hubWith(b, a), []string{"order"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			done, err := ledgerOf(t, c.was).activate(t, c.is, false)
			require.NoError(t, err)
			require.Len(t, done.Differences, len(c.want))
			for i, want := range c.want {
				require.Contains(t, done.Differences[i], want)
			}
		})
	}
}

package topics_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/testtopic"
	"dedupledger/topics"
)

func TestATopicWithAnIDGetsNoIntakeAndItsOwnRetention(t *testing.T) {
	t.Parallel()
	_, adm := newCluster(t, 3)
	_, err := testtopic.Create(t.Context(), adm, 1, 3, map[string]*string{"retention.ms": new("5184000000")}, "raw-ingest.id-old")
	require.NoError(t, err)
	_, err = testtopic.Create(t.Context(), adm, 1, 3, nil, "intake.raw-ingest.id-split")
	require.NoError(t, err)

	plan := newPlan(t, "raw-ingest.id-new", "raw-ingest.as2")
	plan.Router, err = plan.Router.WithIntake("intake.{raw}")
	require.NoError(t, err)
	plan.HasID = func(raw string) bool { return strings.Contains(raw, ".id-") }
	plan.CleanRetentionOf = func(raw string) time.Duration {
		if plan.HasID(raw) {
			return 7 * 24 * time.Hour
		}
		return 180 * 24 * time.Hour
	}
	report, err := topics.Ensure(t.Context(), adm, plan)
	require.NoError(t, err)

	require.Contains(t, names(report.Created), "intake.raw-ingest.as2")
	require.NotContains(t, strings.Join(names(report.Created), " "), "intake.raw-ingest.id-")
	require.Contains(t, names(report.Present), "intake.raw-ingest.id-split", "an intake topic that exists is still checked")
	require.Equal(t, "15552000000", settings(t, adm, "clean.as2")["retention.ms"])
	require.Equal(t, "604800000", settings(t, adm, "clean.id-new")["retention.ms"])
	require.Equal(t, "5184000000", settings(t, adm, "clean.id-old")["retention.ms"], "or the backlog would leave clean on arrival")
}

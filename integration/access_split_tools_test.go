//go:build tools

package integration

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/dev/testtopic"
)

func TestTheSplitStageRunsWithTheACLsThatDoctorPrints(t *testing.T) {
	t.Parallel()
	b, env := bundleOfTenants(t, "acme")
	env, intake := append(env, "DEDUP_TOPICS_INTAKE=intake.{raw}"), "intake."+b.raw[0]
	admin := kadm.NewClient(b.client)
	_, err := testtopic.Create(t.Context(), admin, 2, 1, nil, intake)
	require.NoError(t, err)
	t.Cleanup(func() {
		_, err := admin.DeleteTopic(context.WithoutCancel(t.Context()), intake)
		require.NoError(t, err)
	})
	grants := b.try(t, env, "doctor", "--acls").stdout
	require.Len(t, grantLine.FindAllString(grants, -1), 3, grants)
	b.apply(t, grants)
	f := b.start(t, 0, env...)
	require.NoError(t, b.client.ProduceSync(t.Context(), &kgo.Record{Topic: intake, Key: []byte("acme:edifact"), Value: order("acme:edifact", "1", 5).Value}).FirstErr())
	f.awaitMetric(t, "dedup_messages_total", nil, func(n float64) bool { return n == 1 })
	f.term(t)
}

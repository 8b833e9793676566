package kubernetes

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/config"
)

func TestArchiveCronJob(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("archive/cronjob.yaml")
	require.NoError(t, err)
	var cron cronJob
	require.NoError(t, decodeStrict(string(text), &cron))
	m, err := decode(files(t))
	require.NoError(t, err)
	ours, months := cron.Spec.JobTemplate.Spec.Template.Spec.Containers[0], m.months.Spec.JobTemplate.Spec.Template.Spec.Containers[0]
	require.Equal(t, months.Image, ours.Image)
	require.Equal(t, months.SecurityContext, ours.SecurityContext)
	var environ []string
	for _, e := range ours.Env {
		if e.Name != "DEDUP_POSTGRES_PASSWORD_FILE" { // exists only in the pod
			environ = append(environ, e.Name+"="+e.Value)
		}
	}
	_, warnings, err := config.Load("", environ, "postgres.url")
	require.NoError(t, err)
	require.Empty(t, warnings)
}

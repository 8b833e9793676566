package rig

import (
	"context"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/released"
)

func TestFindBinary(t *testing.T) {
	t.Parallel()
	self, err := os.Executable()
	require.NoError(t, err)
	release := released.All()[0]
	for _, want := range []Binary{{Name: self, Path: self}, {Name: release.Version, Commit: release.Commit}} {
		got, err := FindBinary(t.Context(), want.Name)
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
	_, err = FindBinary(t.Context(), "no such commit")
	require.ErrorContains(t, err, `"no such commit"`)
}

// A hub deletes these topics, and other hubs share its broker.
func TestAHubTakesOnlyItsOwnTopics(t *testing.T) {
	t.Parallel()
	for topic, want := range map[string]bool{
		"clean.a-1.orders": true, "duplicates.a-1": true, "dedup-operator.a-1-items": true, "intake.raw-ingest.a-1": true,
		"duplicates.a-10": false, "raw-ingest.a": false, "clean.ba-1": false,
	} {
		require.Equal(t, want, ID("a-1").isPartOf(topic), topic)
	}
}

func TestADrainSamplesOnlyProgress(t *testing.T) {
	t.Parallel()
	answers := []int64{0, 2, 2, 0, 5} // 0 also stands for a missing answer
	began := 0
	d := Drain{Records: 5, Began: func() { began++ }, Done: func(context.Context) (int64, error) {
		next := answers[0]
		answers = answers[1:]
		return next, nil
	}}
	samples, err := d.WatchPID(t.Context(), os.Getpid(), nil)
	require.NoError(t, err)
	require.Len(t, samples, 2)
	require.Equal(t, []int64{2, 5}, []int64{samples[0].Done, samples[1].Done})
	require.Equal(t, 1, began)

	_, err = Drain{Records: 1, Done: func(context.Context) (int64, error) { return 0, nil }}.Watch(t.Context(), shell(t, "echo refused"))
	require.ErrorContains(t, err, "refused")
}

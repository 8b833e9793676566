package main

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func written(t *testing.T, name, text string) *job {
	t.Helper()
	q, err := parseSequence(operations(), text)
	require.NoError(t, err)
	return &job{name: name, sequence: q}
}

func TestPrintedSequencesParse(t *testing.T) {
	t.Parallel()
	drawn := map[string]int{}
	for seed := range uint64(200) {
		q := new(options).draw(seed, 20)
		require.Equal(t, q.String(), new(options).draw(seed, 20).String())
		require.Equal(t, q.String(), written(t, "", q.String()).sequence.String())
		for _, s := range q {
			drawn[s.operation.name]++
		}
	}
	require.NotContains(t, drawn, "no-receipts", "it is no default, so only written sequences have it")
	require.Len(t, drawn, len(operations())-1)
	require.Equal(t, 100, drawn[preset])
	for _, text := range []string{"fly", "send", "send acme/keyed 0", "send acme/keyed1 -1", "reset", "backup twice", "failover new backup"} {
		_, err := parseSequence(operations(), text)
		require.ErrorContains(t, err, text)
	}
}

func TestShortenKeepsOnlyTheCause(t *testing.T) {
	t.Parallel()
	long := written(t, "", "start; retire; backup; start; start; replay; start; retire; restore; start; replay").sequence
	for width := 1; width <= 4; width++ {
		short := shorten(t.Context(), long, width, func(q sequence) bool {
			has := func(name string) bool { return slices.ContainsFunc(q, func(s step) bool { return s.String() == name }) }
			return has("backup") && has("restore")
		})
		require.Equal(t, "backup; restore", short.String())
	}
}

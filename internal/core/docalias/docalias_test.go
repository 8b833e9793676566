package docalias

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestKeysAreReadAndWrittenAlike(t *testing.T) {
	t.Parallel()
	for key, want := range map[string]Alias{
		"document:A:14/B/INVOIC:380/7/2026/9@S/from:X/T": {"A:14", "B", "INVOIC:380", "7", "2026", "9", "S", "/from:X/T"},
		"document:a@b/B/850/7:1//any":                    {"a@b", "B", "850", "7:1", "", "any", "", ""},
		"document:A/B/ORDERS/7/2026/Z@Z":                 {"A", "B", "ORDERS", "7", "2026", "Z@Z", "", ""},
		"document:A/B/set:2/7:8/ab":                      {"A", "B", "set:2", "7:8", "ab", "", "", ""},
	} {
		got, ok := Parse(key)
		require.True(t, ok)
		require.Equal(t, want, got)
		require.Equal(t, key, got.String())
	}
	for _, key := range []string{"edifact:A/B/1/2/3/9@S", "document:A/B/850/7", "document:"} {
		_, ok := Parse(key)
		require.False(t, ok, key)
		require.Equal(t, key, WithoutIssuer(key))
		require.Equal(t, key, YearBefore(key))
	}
	require.Equal(t, "document:A/B/810/7/2026/00/T", WithoutIssuer("document:A/B/810/7/2026/00@S/T"))
	require.Equal(t, "document:A/B/810/2027/2026/00@S", YearBefore("document:A/B/810/2027/2027/00@S"))
}

//go:build long

package integration

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestSearchSaysWhatBecameOfEachCopy(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true}), true)
	o.f = o.start(t, 0)
	stamp := time.Now().Add(-6 * time.Hour).Truncate(time.Second).UTC()
	first, changed := order("acme:edifact", "77001", 5), order("acme:edifact", "77001", 6)
	dead := message{Key: "acme:edifact", Value: []byte("no key in here"), Want: want{Code: "key.not_found"}}
	sent := []message{first, first, changed, dead}
	for i := range sent {
		sent[i].Time = stamp.Add(time.Duration(i) * time.Hour)
	}
	o.resent(t, "release", o.feed(t, sent...)[2].String())

	file := filepath.Join(t.TempDir(), "dead.txt")
	require.NoError(t, os.WriteFile(file, dead.Value, 0o600))
	found := o.try(t, o.f.server(), "search", "--file", file)
	require.Regexp(t, `INVALID +acme:edifact +rejected as invalid +key.not_found`, found.stdout)
	require.NotContains(t, found.stderr, "Nothing found")
	require.Contains(t, o.try(t, o.f.server(), "search", "--file", file, "--tenant", "beta").stderr, "Nothing found")
	require.Contains(t, o.try(t, o.f.server(), "search", "--file", file, "-o", "csv").stderr, "--copies")

	hash := fmt.Sprintf("%x", sha256.Sum256(changed.Value))
	require.Regexp(t, `DRIFT .* released by an operator`, o.command(t, o.f.server(), "search", "--sha256", hash))
	require.Regexp(t, `(?s)FIRST SEEN.*77001.*DRIFT .* released`, o.command(t, o.f.server(), "search", "77001", "--thorough"))

	copies := o.csv(t, o.f, "search", first.Want.Key, "--copies", "--scope", "acme:edifact")
	require.ElementsMatch(t, []string{"released", "duplicate"}, copies["outcome"])
	require.NotContains(t, o.try(t, o.f.server(), "search", first.Want.Key, "--copies").stderr, "only counted")
	o.asOwner(t, `update dedup_ledger set retry_count = 129`)
	partial := o.try(t, o.f.server(), "search", first.Want.Key, "--copies")
	require.Contains(t, partial.stderr, "only 2 of 129")
	require.Equal(t, 1, partial.code)
	row := o.csv(t, o.f, "search", first.Want.Key)
	require.Equal(t, []string{"acme"}, row["tenant"])
	require.Contains(t, first.Want.Key, "edifact:"+row["partner"][0]+"/")
	var stamps []time.Time
	for _, text := range append(row["recordTime"], copies["recordTime"]...) {
		at, err := time.Parse(time.RFC3339, text)
		require.NoError(t, err)
		stamps = append(stamps, at)
	}
	require.ElementsMatch(t, []time.Time{sent[0].Time, sent[1].Time, sent[2].Time}, stamps)

	page := o.f.asked(t, "/v1/registrations", "key", first.Want.Key, "limit", "1")
	require.Len(t, items(t, o.f.asked(t, "/v1/sightings", "key", first.Want.Key, "cursor", page["copiesNext"].(string))), 1)
}

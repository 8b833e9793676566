package integration

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
)

// versions returns one record of a key per payload.
func versions(scope, key string, payloads ...string) (all []message) {
	for _, payload := range payloads {
		all = append(all, keyed(scope, key, []byte(payload)))
	}
	return all
}

// cleanValues returns the payloads in clean, separated by spaces.
func (o *operated) cleanValues(t *testing.T) string {
	t.Helper()
	var values []string
	for _, rec := range o.committed(t, o.clean[0]) {
		values = append(values, string(rec.Value))
	}
	return strings.Join(values, " ")
}

// openItems returns the addresses on the review list.
func (o *operated) openItems(t *testing.T, filter ...string) (places []string) {
	t.Helper()
	for _, item := range items(t, o.f.asked(t, "/v1/sightings", append(filter, "state", "open")...)) {
		places = append(places, item["place"].(string))
	}
	return places
}

// expireRaw deletes the records of partition 0 before an offset, as retention would.
func (o *operated) expireRaw(t *testing.T, before int64) {
	t.Helper()
	var offsets kadm.Offsets
	offsets.AddOffset(o.raw[0], 0, before, -1)
	deleted, err := o.admin.DeleteRecords(t.Context(), offsets)
	require.NoError(t, err)
	require.NoError(t, deleted.Error())
}

func TestReplaySendsReleasedCopies(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true}), true)
	o.f = o.start(t, 0)
	at := o.feed(t, slices.Concat(versions("acme:x", "k", "a", "held", "b", "b"), versions("acme:x", "m", "c", "d"), versions("beta:x", "k", "e", "f"))...)
	actDone[client.ResendResponse](t, o, "release", at[2].String(), at[5].String(), at[7].String())
	require.Equal(t, "a c e b d f", o.cleanValues(t))
	headers := map[string][]kgo.RecordHeader{}
	for _, rec := range o.committed(t, o.clean[0]) {
		headers[string(rec.Value)] = append(rec.Headers, kgo.RecordHeader{Key: "dedup-replay-id", Value: []byte("r")})
	}
	// Receipts of release 0.2.0 have no topic ID and no window.
	o.asOwner(t, `update dedup_resend set doc = doc - '{rawTopicId,original,firstSeenAt,expiresAt}'::text[] where doc->>'key' = 'hdr:m'`)

	replay := []string{"replay", "--topic", o.raw[0], "--offsets", "0:0-7", "--tenant", "acme", "--id", "r"}
	slow := o.launchAction(t, append(replay, "--rate", "1/s")...)
	o.awaitSQL(t, `select count(*) > 0 from dedup_replay where doc->>'seq' <> '0'`)
	slow.kill(t)
	actDone[client.Replay](t, o, replay...)
	require.Equal(t, "a c e b d f a b c d", o.cleanValues(t))
	for _, rec := range o.committed(t, o.clean[0])[6:] {
		require.ElementsMatch(t, headers[string(rec.Value)], rec.Headers, string(rec.Value))
	}
	require.Contains(t, o.act(t, "replay", "--topic", o.raw[0], "--since", "1h", "--dry-run", "-o", "json").stdout, `"released": 3`)

	actDone[client.Replay](t, o, "replay", "--topic", o.raw[0], "--offsets", "0:7-7", "--new-id")
	clean := o.committed(t, o.clean[0])
	require.Len(t, clean, 11)
	require.Equal(t, "RELEASED f", header(clean[10], "dedup-status")+" "+string(clean[10].Value))
	require.NotEqual(t, header(clean[5], "dedup-id"), header(clean[10], "dedup-id"))
}

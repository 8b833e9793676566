package integration

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/client"
)

var actionSetup = setup{Partitions: 2, NoTopics: true, Flows: readsX12}

func TestActionsReleaseAndReopen(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, actionSetup), false)
	o.f = o.start(t, 0, "DEDUP_DUPLICATES_PAYLOAD_COPIES=1")
	first := order("acme:edifact", "1", 5)
	at := o.feed(t, first, order("acme:edifact", "1", 6), order("acme:edifact", "1", 7), cutOrder("acme:edifact", "2"))

	if o.restricted != "" {
		o.refused(t, "WRITE on topic "+o.topic, "release", at[1].String())
	}
	o.grant(t)
	o.refused(t, "create it with: dedup topics ensure", "release", at[1].String())
	require.Contains(t, o.command(t, nil, "topics", "ensure"), o.topic+": 1 partitions, replication 1, cleanup.policy=compact")

	o.awaitSQL(t, `select max(w_offset) > 0 from dedup_position`) // only then is the verdict final
	o.refused(t, "was NEW", "release", at[0].String())
	o.refused(t, "redrive and release --as-is take dead letters", "release", o.deadLetter+"/0/0")
	o.refused(t, "still INVALID under the current rules: edifact.no_unz", "redrive", at[3].String())
	o.refused(t, "no record yet", "release", o.duplicates+"/0/999")
	o.refused(t, "expected topic/partition/offset", "release", "nonsense")
	o.refused(t, "not the expected one", "release", at[1].String(), "--sha256", strings.Repeat("0", 64))
	require.GreaterOrEqual(t, ask[int](t, o.bundle, `select count(*) from dedup_action where detail->>'outcome' = 'failed' and reason = 'INC-88'`), 7)
	require.Equal(t, client.StateOpen, o.resent(t, "release", at[1].String(), "--dry-run").State)
	require.Len(t, o.committed(t, o.clean[0]), 1)

	held := o.outputOf(t, 1).String()
	released := actTwice[client.ResendResponse](t, o, "release", at[1].String(), at[2].String()).Items
	o.due("release", at[1], at[2])
	require.Equal(t, client.StateReleased, released[0].State)
	require.NotEqual(t, released[0].DedupID, released[1].DedupID)
	require.Equal(t, released[0].To, o.resent(t, "release", held).To, "the same copy by its other address")
	require.Contains(t, o.act(t, "release", held).stdout, "already released")
	o.awaitSQL(t, `select count(*) = 2 from dedup_sighting s join dedup_action a on a.id = s.action where s.state = 'released' and a.kind = 'release'`)

	reopen := []string{"reopen", "acme:edifact", first.Want.Key}
	require.Equal(t, client.StateOpen, actDone[client.Reopening](t, o, append(reopen, "--dry-run")...).State)
	require.Equal(t, client.StateReopened, actTwice[client.Reopening](t, o, reopen...).State)
	o.asked.Reopened[at[0]] = true
	o.feed(t, first)
	o.refused(t, "already reopened for this reason", reopen...)
	o.refused(t, "no open window", "reopen", "acme:edifact", "unknown")
	o.feed(t, first)
	require.Equal(t, []string{"NEW", "SEEN"}, []string{o.outputOf(t, 4).Status(), o.outputOf(t, 5).Status()})
	o.verify(t)
}

//suite:full
func TestActionsAfterRetention(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true, Flows: `- {match: "acme:*", extractors: [header], window: 30d, payload: full}`}), true)
	o.saveNothing(t)
	o.edit(t, "flows:", "builtin_rules: false\nflows:")
	o.f = o.start(t, 0, "DEDUP_DUPLICATES_PAYLOAD_COPIES=1")
	at := o.feed(t, keyed("acme:x", "k", []byte("a")), keyed("acme:x", "k", []byte("b")))
	o.changeRules(t, "payload: full", "payload: none")
	at = append(at, o.feed(t, keyed("acme:x", "k", []byte("c")), keyed("beta:x", "own-key", []byte("d")), keyed("acme:x", "last", []byte("e")))...)
	o.changeRules(t, "builtin_rules: false", "builtin_rules: true")
	var before kadm.Offsets
	before.AddOffset(o.raw[0], 0, 4, -1)
	deleted, err := o.admin.DeleteRecords(t.Context(), before)
	require.NoError(t, err)
	require.NoError(t, deleted.Error())

	tokens, token := filepath.Join(o.dir, "tokens.yaml"), filepath.Join(o.dir, "token")
	secret, entry, _ := strings.Cut(o.command(t, nil, "token", "new", "beta-ops", "--tenants", "beta", "--roles", "operate"), "\n")
	require.NoError(t, os.WriteFile(tokens, []byte("tokens:\n"+entry), 0o600))
	require.NoError(t, os.WriteFile(token, []byte(secret), 0o600))
	binary, err := shared.binary()
	require.NoError(t, err)
	server := o.launchCommand(t, binary, "serve", "DEDUP_HTTP_TOKENS_FILE="+tokens)
	server.awaitReady(t)
	asBeta := func(args ...string) []string { return append(args, "--server", server.url, "--token-file", token) }
	for _, other := range []string{at[1].String(), at[4].String(), o.duplicates + "/0/0", o.duplicates + "/0/99"} {
		o.refused(t, "can see no record", asBeta("release", other)...)
	}
	o.refused(t, client.CodeScopeForbidden, asBeta("reopen", "acme:x", "k")...)

	redriven := actTwice[client.ResendResponse](t, o, asBeta("redrive", at[3].String())...).Items[0]
	require.Equal(t, "NEW hdr:own-key", redriven.Verdict+" "+redriven.Key)
	require.Equal(t, client.StateReleased, o.resent(t, "release", at[1].String()).State)
	o.refused(t, client.CodePayloadExpired, "release", at[2].String())
	o.refused(t, "retention has deleted offsets 0 to 2", "replay", "--topic", o.raw[0], "--offsets", "0:0-2")
	partly := o.act(t, "replay", "--topic", o.raw[0], "--offsets", "0:0-4")
	require.Equal(t, 1, partly.code)
	require.Contains(t, partly.stdout, "retention has deleted offsets 0 to 3 of "+o.raw[0]+"/0")
	byTime := o.act(t, "replay", "--topic", o.raw[0], "--since", "1h", "--dry-run")
	require.Equal(t, 1, byTime.code)
	require.Contains(t, byTime.stdout, "offsets before 4")
	require.Contains(t, o.act(t, "replay", "--topic", o.raw[0], "--offsets", "0:4-9", "--dry-run").stdout, "no records from offset")
	var values []string
	for _, rec := range o.committed(t, o.clean[0]) {
		values = append(values, string(rec.Value))
	}
	require.Equal(t, []string{"a", "e", "d", "b", "e"}, values)
}

// The server dies after closing the row and before telling Redis. Redis is full on the retry.
func TestActionsReopenWithRedisFull(t *testing.T) {
	t.Parallel()
	redis, err := shared.services.StartRedis(t.Context())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, redis.Close()) })
	o := &operated{bundle: newBundle(t, setup{Redis: redis.Addr(), NoTopics: true})}
	o.f = o.serve(t)
	check := func() answered { return o.f.check(t, "", "acme:api", "k", strings.Repeat("a", 64)) }
	until(t, "Redis answers", func(context.Context) (bool, error) { return check().body["answeredBy"] == "hot", nil })
	o.f.kill(t)
	o.asOwner(t, `select dedup_reopen(false, 'ops', 'INC-88', 'acme:api', 'hdr:k')`)
	o.f = o.serve(t)
	require.NoError(t, redisClient(t, redis.Addr()).Do(t.Context(), "config", "set", "maxmemory-policy", "noeviction", "maxmemory", "1").Err())

	require.Equal(t, client.StateReopened, actDone[client.Reopening](t, o, "reopen", "acme:api", "k").State)
	require.Equal(t, "NEW", check().verdict())
	require.Equal(t, "SEEN 1", check().verdict())
	require.Equal(t, 1, ask[int](t, o.bundle, `select count(*) from dedup_action`))
}

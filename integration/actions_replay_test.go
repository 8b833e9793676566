package integration

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

//suite:full
func TestSecondIncidentGetsItsOwnReplay(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true}), true)
	o.f = o.start(t, 0)
	replay := func(reason string) result {
		return o.try(t, nil, "replay", "--topic", o.raw[0], "--since", "1h", "--reason", reason)
	}
	o.feed(t, keyed("acme:x", "1", []byte("a")))
	require.Zero(t, replay("INC-1").code)
	o.feed(t, keyed("acme:x", "2", []byte("b")))
	for _, reason := range []string{"INC-2", "INC-2"} {
		r := replay(reason)
		require.Zero(t, r.code, r.stderr)
		require.Equal(t, "a a b a b", o.cleanValues(t))
	}
	again := replay("INC-1")
	require.Equal(t, 1, again.code, "it would leave b out")
	require.Contains(t, again.stderr, "offsets 0:1-1")
	require.Equal(t, "a a b a b", o.cleanValues(t))

	o.asOwner(t, `update dedup_replay set doc = jsonb_set(doc, '{startedAt}', to_jsonb(now() - interval '1 day'))`)
	nextDay := replay("INC-1")
	require.Equal(t, 1, nextDay.code)
	require.Contains(t, nextDay.stderr, "earlier range")
}

//suite:full
func TestAnUnfinishedReplayIsNotStartedAfresh(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true}), true)
	o.f = o.start(t, 0)
	o.feed(t, keyed("acme:x", "1", []byte("a")), keyed("beta:x", "2", []byte("b")))
	replay := func(args string) result {
		return o.act(t, append([]string{"replay", "--topic", o.clean[0]}, strings.Fields(args)...)...)
	}
	for range 2 { // its own copies are no newer records
		r := replay("--since 1h --tenant acme --id first")
		require.Zero(t, r.code, r.stderr)
	}
	o.asOwner(t, `update dedup_replay set state = 'running', doc = jsonb_set(doc, '{finished}', 'false')`)

	retyped := replay("--since 2h --tenant acme")
	require.Equal(t, 1, retyped.code)
	require.Contains(t, retyped.stderr, "--id first")
	require.Zero(t, replay("--since 2h --tenant beta").code)
	require.Zero(t, replay("--since 2h --tenant acme --id second").code)
	require.Equal(t, "a b a b a", o.cleanValues(t))
}

//suite:full
func TestReplayWithNewIDsUndoesNoLaterVersion(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true, Flows: passRule}), true)
	o.f = o.start(t, 0)
	at := o.feed(t, slices.Concat(versions("acme:x", "other", "x"), versions("acme:x", "k", "1190", "1090"), passing("k", "a", "b", "c"))...)
	o.resent(t, "release", at[2].String())
	for _, c := range []struct{ args, sent, undone string }{
		{"--offsets 0:0-1", "x", at[2].String()},
		{"--offsets 0:2-4", "1090", at[5].String()},
		{"--offsets 0:1-5", "1190 1090 a b c", ""},
		{"--since 1h", "x 1190 1090 a b c", ""},
		{"--since 1h --key k --flow x", "1190 1090", ""},
		{"--offsets 0:1-1 --again", "1190", ""},
	} {
		before := o.cleanValues(t)
		r := o.act(t, append([]string{"replay", "--topic", o.raw[0], "--new-id"}, strings.Fields(c.args)...)...)
		require.Equal(t, before+" "+c.sent, o.cleanValues(t), "%s: %s", c.args, r.stderr)
		require.Equal(t, c.undone == "", r.code == 0, "%s: %s", c.args, r.stderr)
		require.Contains(t, r.stdout, c.undone)
	}
}

//go:build long

package integration

import (
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestPostgresCredentials: a wrong password ends the start; it and the right one
// are in no log.
func TestPostgresCredentials(t *testing.T) {
	t.Parallel()
	pg := ownPostgres(t)
	setHostRules(t, pg, "host all postgres all trust", "host all dedup_owner all trust", "host all all all scram-sha-256")
	b := newBundle(t, setup{Postgres: pg})
	const right, wrong = "right-secret-1", "wrong-secret-2"
	require.NoError(t, b.query(t.Context(), `alter role dedup_app password '`+right+`'`, nil))
	as := func(user, password, database string) []string {
		u, err := url.Parse(b.db.AppURL)
		require.NoError(t, err)
		if u.User = url.UserPassword(user, password); password == "" {
			u.User = url.User(user)
		}
		u.Path = "/" + database
		return []string{"DEDUP_POSTGRES_URL=" + u.String()}
	}
	for _, env := range [][]string{
		as("dedup_app", wrong, b.db.Name), as("dedup_app", "", b.db.Name), as("nobody_here", right, b.db.Name),
	} {
		b.requireFailure(t, env, "PostgreSQL refuses the login", "postgres.url")
	}
	prefer := func(env []string) []string {
		return []string{strings.ReplaceAll(env[0], "sslmode=disable", "sslmode=prefer")}
	}
	unnamed := prefer(as("dedup_app", right, "no_such_database"))
	b.requireFailure(t, unnamed, "PostgreSQL has no such database; correct its name in postgres.url", `FATAL: database "no_such_database" does not exist`)
	for _, command := range []string{"up", "status", "plan"} {
		r := b.try(t, unnamed, "migrate", command)
		r.requireSentence(t, "PostgreSQL has no such database; correct its name in postgres.url", `FATAL: database "no_such_database" does not exist`)
	}
	// That the server has no TLS is not why it does not let us in: what is waited
	// for with sslmode=disable is waited for with the default, too.
	limit := "alter database " + b.db.Name + " connection limit "
	require.NoError(t, b.query(t.Context(), limit+"0", nil))
	late := b.launch(t, 2, prefer(as("dedup_app", right, b.db.Name))...)
	late.awaitReason(t, "FATAL: too many connections for database")
	require.NoError(t, b.query(t.Context(), limit+"-1", nil))
	late.awaitReady(t)
	late.term(t)
	b.vacate(t)

	secret := filepath.Join(b.dir, "password")
	require.NoError(t, os.WriteFile(secret, []byte(right+"\n"), 0o600))
	f := b.start(t, 0, append(as("dedup_app", "", b.db.Name), "DEDUP_POSTGRES_PASSWORD_FILE="+secret)...)
	g := b.start(t, 1, append(as("dedup_app", right, b.db.Name), "DEDUP_LOG_LEVEL=debug")...)
	b.produce(t, orders("acme:edifact", 0, 20)...)
	b.check(t)
	f.term(t)
	g.term(t)
	b.checkStopped(t)
	for _, p := range []*filter{f, g} {
		log, err := os.ReadFile(p.log)
		require.NoError(t, err)
		require.NotContains(t, string(log), right)
	}
}

// TestOutputTopicMissing: a raw topic waits for each of its three outputs, at
// the start too, with the command that makes them; another raw topic goes on
// meanwhile, and this one does by itself once they are there.
func TestOutputTopicMissing(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Topics: []string{"waits", "flows"}, Partitions: 2, NoTopics: true})
	b.createTopic(t, b.raw[0], nil)
	f := b.launch(t, 0)
	for _, name := range []string{b.clean[0], b.duplicates, b.deadLetter} {
		said := f.awaitHeld(t, b.raw[0]+"/0", "topics")
		require.Contains(t, said, name)
		require.Contains(t, said, "create with: dedup topics ensure "+b.raw[0])
		f.awaitMetric(t, "dedup_held_partitions", []string{`reason="topics"`, b.raw[0]}, func(n float64) bool { return n == 2 })
		b.createTopic(t, name, nil)
	}
	f.awaitLog(t, "create with: dedup topics ensure "+b.raw[0])
	f.awaitReady(t)
	b.createTopic(t, b.clean[1], nil)
	b.createTopic(t, b.raw[1], nil)
	f.awaitPartitions(t, 4)
	f.term(t)

	b.deleteTopic(t, b.clean[0])
	f = b.launch(t, 0)
	require.Contains(t, f.awaitHeld(t, b.raw[0]+"/1", "topics"), b.clean[0])
	held := orders("acme:edifact", 0, 5)
	b.produce(t, held...)
	flows := orders("acme:as2", 1, 5)
	for i := range flows {
		flows[i].Topic = 1
	}
	b.produce(t, flows...)
	k := b.track(t)
	k.awaitCount(t, len(flows))
	k.client.Close()
	b.createTopic(t, b.clean[0], nil)
	f.awaitReady(t)
	b.check(t)
	f.term(t)
	b.checkStopped(t)
}

// TestPostgresUnreachableAtStart: likewise; and SIGTERM ends the waiting.
func TestPostgresUnreachableAtStart(t *testing.T) {
	t.Parallel()
	pg := ownPostgres(t)
	b := newBundle(t, setup{Postgres: pg})
	require.NoError(t, pg.Stop(t.Context()))
	f := b.launch(t, 0)
	f.awaitReason(t, `"postgres":`)
	f.awaitLog(t, "waiting for postgres")
	f.term(t)
	f = b.launch(t, 0)
	f.awaitReason(t, `"postgres":`)
	require.NoError(t, pg.Start(t.Context()))
	f.awaitReady(t)
	b.produce(t, orders("acme:edifact", 0, 5)...)
	b.check(t)
	f.term(t)
	b.checkStopped(t)
}

// TestNoRawTopicYet: the filter waits, says so, and takes up the topic when it
// is made.
func TestNoRawTopicYet(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Topics: []string{"as2", "later"}, NoTopics: true})
	f := b.launch(t, 0)
	f.awaitReason(t, "no raw topic yet")
	require.Equal(t, 200, must(f.get(t.Context(), "/healthz")))
	f.awaitLog(t, "no raw topic yet")
	b.command(t, nil, "topics", "ensure", b.raw[0])
	f.awaitReady(t)
	b.produce(t, orders("acme:edifact", 0, 5)...)
	// And a second topic while it runs.
	b.command(t, nil, "topics", "ensure", b.raw[1])
	for _, m := range orders("acme:edifact", 3, 5) {
		m.Topic = 1
		b.produce(t, m)
	}
	b.check(t)
	f.awaitPartitions(t, 2*b.partitions)
	f.term(t)
	b.checkStopped(t)
}

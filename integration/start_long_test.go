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

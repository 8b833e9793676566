package api

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
)

func TestDiffChecksBothRecords(t *testing.T) {
	t.Parallel()
	kafka := &fakeRecords{}
	kafka.put(t, "duplicates/0/1", "acme:as4", "mine", copyHeaders("SEEN", "acme:as4", "raw-ingest.as2/0/1", "mine")...)
	kafka.put(t, "duplicates/0/2", "beta:as4", "theirs", copyHeaders("SEEN", "beta:as4", "raw-ingest.as2/0/2", "theirs")...)
	b := setup(t, func(c *Config) {
		c.Records, c.Record = kafka, &fakeRecorder{}
		c.Auth.(fakeAuth)["acme"] = auth.Client{Name: "acme", Tenants: bound(t, "acme"), Roles: auth.Roles()}
		c.Auth.(fakeAuth)["both"] = auth.Client{Name: "both", Tenants: bound(t, "*"), Roles: auth.Roles()}
		c.Auth.(fakeAuth)["reader"] = auth.Client{Name: "reader", Tenants: bound(t, "*"), Roles: []auth.Role{auth.RoleRead}}
	})
	compare := func(token, original string) answer {
		return b.send(t, http.MethodGet, "/v1/diff?place=duplicates/0/1&original="+original, token, "")
	}
	require.Contains(t, compare("both", "duplicates/0/2").raw, "theirs")
	alone := compare("acme", "duplicates/0/2").raw
	require.Contains(t, alone, "mine")
	require.Contains(t, alone, "The original is not available")
	require.Equal(t, compare("acme", "duplicates/0/9").raw, alone, "another tenant's record looks like a missing one")
	requireProblem(t, compare("reader", "duplicates/0/2"), client.CodeAuthRole)
	requireProblem(t, compare("acme", "nonsense"), client.CodeQueryMalformed)
}

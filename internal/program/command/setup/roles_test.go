package setup

import (
	"fmt"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/require"
)

func TestAdviceOnRightsNamesTheUsersRole(t *testing.T) {
	t.Parallel()
	const mine = "postgres://me:hunter2@localhost/dedup"
	cause := fmt.Errorf("grant all to dedup_owner: %w", &pgconn.PgError{Code: "42501"})
	text := CannotMigrate(mine, false, cause).Error()
	require.Contains(t, text, `on schema public to "me"`)
	require.Contains(t, text, `grant dedup_app to "me"`, "--postgres-owner alone would fail")
	require.NotRegexp(t, "dedup_owner|hunter2", text)
	require.NotContains(t, CannotMigrate(mine, true, cause).Error(), "--postgres-owner")
	require.NotContains(t, CannotMigrate("postgres://dedup_app@localhost/dedup", false, cause).Error(), "grant")
	require.ErrorContains(t, NotGranted(mine), `grant dedup_app to "me"`)
}

//go:build long

package integration

import (
	"context"
	"net/url"
	"regexp"
	"slices"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
)

// TestInitsAdviceOnRightsWorks runs the printed grant for a role that is not dedup_app.
func TestInitsAdviceOnRightsWorks(t *testing.T) {
	t.Parallel()
	for name, withOwner := range map[string]bool{"one role": false, "with an owner": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newBundle(t, setup{Unprepared: true, Partitions: 1})
			ctx, role := context.WithoutCancel(t.Context()), "me_"+b.id
			admin, err := pgx.Connect(ctx, b.db.AdminURL)
			require.NoError(t, err)
			defer admin.Close(ctx)
			exec := func(sql string) {
				_, err := admin.Exec(ctx, sql)
				require.NoError(t, err, sql)
			}
			u, err := url.Parse(b.db.AppURL)
			require.NoError(t, err)
			password, _ := u.User.Password()
			u.User = url.UserPassword(role, password)
			exec("create role " + role + " login password '" + password + "'")
			defer exec("drop owned by " + role + " cascade; drop role " + role)

			args := slices.Concat(b.initArguments(t), []string{"--kafka", b.brokers[0], "--postgres", u.String()})
			if withOwner {
				args = append(args, "--postgres-owner", b.db.OwnerURL)
			}
			said := b.try(t, nil, args...)
			require.Equal(t, 1, said.code, said.stderr)
			require.NotContains(t, said.stderr, "dedup_owner")
			exec(regexp.MustCompile(`grant .*;`).FindString(said.stderr))
			b.command(t, nil, args...)
		})
	}
}

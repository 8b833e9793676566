//go:build tools

package archive

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/feature/archive/store"
	"dedupledger/migrations"
)

// A promoted standby is a staging copy at an address of its own, and the new primary at the runs' address.
func TestPhysicalCopyIsRefusedAndFailoverIsNot(t *testing.T) {
	t.Parallel()
	ctx, services := t.Context(), tools(t)
	primary, err := services.StartReplicable(ctx)
	require.NoError(t, err)
	db, err := primary.CreateDatabase(ctx, "failover")
	require.NoError(t, err)
	require.NoError(t, migrations.Up(ctx, db.OwnerURL, migrations.Options{}))
	f := &fixture{t: t, dir: t.TempDir()}
	use := func(url string) {
		f.db = connect(t, url)
		f.Archive = &Archive{Conn: connect(t, url), Store: store.NewDir(f.dir), Retention: century, AllowEphemeral: true}
	}
	use(db.OwnerURL)
	f.fill(april, 12).run(RunOptions{})
	f.fill(march, 12)

	standby, err := services.StartStandby(ctx, primary, "staging")
	require.NoError(t, err)
	require.NoError(t, standby.Promote(ctx))
	use(strings.Replace(db.OwnerURL, primary.Addr(), standby.Addr(), 1))
	_, err = f.erase(false)
	require.ErrorContains(t, err, "may be a copy")
	f.refuses("may be a copy")

	require.NoError(t, primary.Demote(ctx))
	require.NoError(t, primary.Promote(ctx))
	use(db.OwnerURL)
	f.archivesWhole()
}

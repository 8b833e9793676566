package archive

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/installation"
	"dedupledger/internal/feature/archive/store"
)

func TestEachHoldIsReleasedByItself(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 12)
	f.run(RunOptions{KeepOnline: true})
	restored := f.copy()
	hold := func(f *fixture, name, reason string, release bool) (*Hold, error) {
		return f.HoldTenant(t.Context(), &HoldOptions{TenantOptions{Tenant: "acme", Reason: reason}, release, name})
	}
	for _, h := range [][2]string{{"", "tax audit"}, {"4711", "court order"}, {"4711", "again"}} {
		_, err := hold(f, h[0], h[1], false)
		require.NoError(t, err)
	}
	restored.adopt() // the custody record has both
	for _, name := range []string{"", "4712"} {
		_, err := hold(restored, name, "closed", true)
		require.ErrorContains(t, err, `["4711" "tax audit"]`)
	}
	h, err := hold(restored, "4711", "closed", true)
	require.NoError(t, err)
	require.Equal(t, []string{"tax audit"}, h.Holds)
	_, err = restored.erase(false)
	require.ErrorContains(t, err, "legal hold")

	require.False(t, restored.hold(true).Held)
	_, err = restored.erase(false)
	require.NoError(t, err)
}

// Release 0.3.0 sets and clears only the flag.
func TestHoldsFollowTheFlag(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 12)
	f.sql("insert into dedup_tenant (tenant, held) values ('acme', true)")
	add := &HoldOptions{Tenant: "acme", Name: "4711"}
	h, err := f.HoldTenant(t.Context(), add)
	require.NoError(t, err)
	require.Equal(t, []string{"4711", "unnamed"}, h.Holds)
	f.sql("update dedup_tenant set held = false")
	h, err = f.HoldTenant(t.Context(), add)
	require.NoError(t, err)
	require.Equal(t, []string{"4711"}, h.Holds)
}

func TestReinstatementOutranksTheCustodyRecord(t *testing.T) {
	t.Parallel()
	for _, adoptFirst := range []bool{true, false} {
		f := newFixture(t).fill(march, 12)
		restored, again := f.copy(), f.copy()
		_, err := f.erase(false)
		require.NoError(t, err)
		acme := &TenantOptions{Tenant: "acme", Reason: "the wrong tenant"}
		_, err = f.ReinstateTenant(t.Context(), acme)
		require.ErrorContains(t, err, "no erasure of acme waits")

		if adoptFirst {
			restored.adopt()
			restored.hold(false)
			restored.refuses("once its legal hold is released")
		} else {
			restored.sql(`select dedup_decisions(jsonb_build_object('topicId', $1::text, 'from', 0, 'to', 1, 'writtenTo', 'x', 'decisions', $2::text::jsonb))`,
				topicID, f.value("select jsonb_agg(doc) from dedup_decision"))
		}
		r, err := restored.ReinstateTenant(t.Context(), acme)
		require.NoError(t, err)
		require.EqualValues(t, 4, r.Rows)
		require.Empty(t, restored.value("dedup_erase()"))
		if !adoptFirst {
			require.Empty(t, restored.adopt().Undone)
		}
		restored.run(RunOptions{})
		requireLookUp(t, restored.searcher(), "hdr:6", 1, "")
		require.Empty(t, again.adopt().Undone)
	}
}

func TestDeclaredCopyNeverTakesItsOriginalsArchive(t *testing.T) {
	t.Parallel()
	for _, used := range []bool{true, false} {
		f := newFixture(t).fill(april, 12)
		f.sql(`select dedup_claim_home(jsonb_build_object('ledger', ledger_id, 'cache', ledger_id, 'addresses', '["db:5432/dedup"]'::jsonb, 'archive', $1::text))
			from dedup_meta`, f.Store.String())
		if used {
			f.run(RunOptions{})
		}
		f.fill(march, 12).sql(`insert into dedup_resend (id, state, doc) values (gen_random_uuid(), 'queued', '{}')`)
		staging := f.copy()
		staging.refuses("dedup copy declare")

		c, err := installation.Declare(t.Context(), staging.Conn, &installation.Order{Actor: "test", Reason: "staging"})
		require.NoError(t, err)
		require.EqualValues(t, 1, c.Cancelled)
		require.NotEqual(t, c.Original, c.Ledger)
		require.ErrorIs(t, staging.runError(RunOptions{}), installation.ErrCopy)
		if used {
			_, err = staging.Adopt(t.Context(), &Change{})
			require.ErrorIs(t, err, installation.ErrCopy)
		}
		staging.Store = store.NewDir(t.TempDir())
		staging.run(RunOptions{})
		require.False(t, staging.online(march))
		f.run(RunOptions{})
		require.Empty(t, f.problems())
	}
}

package archive

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAnswersNameForgottenFiles(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 12).fill(april, 12)
	f.run(RunOptions{})
	s := f.searcher()
	requireLookUp(t, s, "hdr:6", 2, "")
	f.flip(acmeMarch)
	_, err := f.Forget(t.Context(), &Change{Force: true})
	require.NoError(t, err)

	for who, want := range map[access]string{"acme": "2019-03 unavailable", "acme-eu": ""} {
		_, skipped := lookUp(t, s, true, who, "hdr:6")
		require.Equal(t, want, skipped)
	}
	r, err := f.Restore(t.Context(), march, false)
	require.ErrorIs(t, err, ErrForgotten)
	require.EqualValues(t, 8, r.Tables["dedup_restored_2019_03"])
	dir := t.TempDir()
	_, err = f.ExportTenant(t.Context(), &TenantOptions{Tenant: "acme"}, dir)
	require.ErrorIs(t, err, ErrForgotten)
	require.ErrorContains(t, err, "[2019-03]")
	require.NoFileExists(t, filepath.Join(dir, "SHA256SUMS"))
	require.FileExists(t, filepath.Join(dir, "SHA256SUMS.incomplete"))
	_, err = f.ExportTenant(t.Context(), &TenantOptions{Tenant: "acme-eu"}, t.TempDir())
	require.NoError(t, err)

	_, err = f.erase(false)
	require.NoError(t, err)
	requireLookUp(t, s, "hdr:6", 0, "")
	f.restore()
}

func TestErasureNeedsTheStoreOfForgottenFiles(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 12)
	f.run(RunOptions{})
	for _, kind := range monthKinds() {
		f.flip("tenant=acme/month=2019-03/" + kind + "-*")
	}
	_, err := f.Forget(t.Context(), &Change{Force: true})
	require.NoError(t, err)
	dir := f.Store
	f.Store = nil
	_, err = f.erase(false)
	require.ErrorIs(t, err, ErrNoStore)
	require.Empty(t, f.audits("tenant.erase"))
	f.Store = dir
	_, err = f.erase(false)
	require.NoError(t, err)
	require.NoDirExists(t, filepath.Join(f.dir, "tenant=acme"))
}

func TestLossesNameTheNextStep(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 12).fill(april, 12)
	f.run(RunOptions{})
	for _, damage := range []func(){
		func() { f.remove("tenant=acme/month=2019-03/sighting-*") },
		func() { f.flip(acmeMarch); f.remove("index") },
		func() { f.flip(manifestName(1)) },
	} {
		damage()
		require.Contains(t, f.problems(), adviceOnLoss)
		_, err := f.Repair(t.Context(), &Change{})
		require.ErrorContains(t, err, adviceOnLoss)
	}
}

//go:build tools && releases

package integration

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/released"
)

// Under the preset, release 0.10.0 ignored a written on_missing_key.
func TestALedgerOfRelease0100GetsAnEntry(t *testing.T) {
	t.Parallel()
	const strict = `- {match: "acme:strict", on_missing_key: invalid}`
	b := newReleasedBundle(t, released.V0100, listedSetup(strict))
	o := &operated{bundle: b}
	o.edit(t, "topics:\n", "preset: hub\ntopics:\n")

	old := b.startReleased(t, released.V0100, 0, oneSession)
	require.Equal(t, "NEW", b.verdictsOn(t, onFiles, event("acme:strict", `{"n":1}`)))
	old.term(t)
	b.upgrade(t)
	b.start(t, 0, oneSession)
	require.Equal(t, "NEW", b.verdictsOn(t, onFiles, event("acme:strict", `{"n":2}`)), "an upgrade alone changes no verdict")

	entry := "topics:\n  ids: {" + b.raw[onShop] + ": /id}\n"
	o.edit(t, "topics:\n", entry)
	require.Contains(t, b.command(t, nil, "config", "activate"), "dead letters")
	require.Equal(t, "NEW DRIFT", b.verdictsOn(t, onShop, event("acme:shop", `{"id":1}`), event("acme:shop", `{"id":1,"at":2}`)))
	require.Equal(t, "INVALID", b.verdictsOn(t, onFiles, event("acme:strict", `{"n":3}`)))
}

//go:build tools

package integration

import (
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/released"
)

// The release would ignore the entry, and key the topic's records by their contents.
func TestAnOlderReleaseStopsWhileAnEntryIsActive(t *testing.T) {
	t.Parallel()
	const strict = `- {match: "acme:strict", on_missing_key: invalid}`
	b := newReleasedBundle(t, released.V0100, listedSetup(strict))
	o := &operated{bundle: b}
	o.edit(t, "topics:\n", "preset: hub\ntopics:\n")
	earlier := b.withRules(t, "  "+strict+"\n")

	old := b.startReleased(t, released.V0100, 0, oneSession)
	require.Equal(t, "NEW", b.verdictsOn(t, onFiles, event("acme:strict", `{"n":1}`)))
	b.upgrade(t)
	old.term(t)
	f := b.start(t, 1, oneSession)
	require.Equal(t, "NEW", b.verdictsOn(t, onFiles, event("acme:strict", `{"n":2}`)), "an upgrade alone changes no verdict")

	old = b.startReleased(t, released.V0100, 0, oneSession)
	entry := "topics:\n  ids: {" + b.raw[onShop] + ": /id}\n"
	o.edit(t, "topics:\n", entry)
	require.Contains(t, b.command(t, nil, "config", "activate"), "dead letters")
	require.Contains(t, old.awaitNotReady(t), "topics.ids")
	require.Equal(t, "NEW DRIFT", b.verdictsOn(t, onShop, event("acme:shop", `{"id":1}`), event("acme:shop", `{"id":1,"at":2}`)))
	require.Equal(t, "INVALID", b.verdictsOn(t, onFiles, event("acme:strict", `{"n":3}`)))
	old.term(t)

	program, err := released.V0100.Program(t.Context())
	require.NoError(t, err)
	rollback := exec.CommandContext(t.Context(), program, "config", "activate", "-c", earlier.config)
	rollback.Env = environment(nil)
	said, err := rollback.CombinedOutput()
	require.Error(t, err)
	require.Regexp(t, "nothing was activated.*topics.ids", string(said))

	// The way back: this release replaces the entry by a rule.
	o.edit(t, entry, "topics:\n")
	o.edit(t, "flows:\n", "flows:\n  - {match: \"acme:shop\", extractors: [json], json_pointers: [/id], aliases: []}\n")
	b.command(t, nil, "config", "activate")
	f.term(t)
	old = b.startReleased(t, released.V0100, 0, oneSession)
	require.Equal(t, "SEEN", b.verdictsOn(t, onShop, event("acme:shop", `{ "id": 1 }`)))
	old.term(t)
}

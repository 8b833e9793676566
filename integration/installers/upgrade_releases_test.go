//go:build tools && releases

package installers

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/released"
)

// Each way is installed with the files and the program of the last release without the preset.
func TestAnUpgradeKeepsItsKeysUntilTheHubIsMoved(t *testing.T) {
	t.Parallel()
	old := t.TempDir()
	require.NoError(t, released.V050.Unpack(t.Context(), old))
	oldBinary, err := released.V050.Program(t.Context())
	require.NoError(t, err)

	// The moves are those of deploy/README.md.
	movedCompose := compose(t, checkout)
	activate := compose(t, checkout)["dedup"]
	activate.Command = []string{"config", "activate"}
	activate.Environment["DEDUP_PRESET"], activate.Environment["DEDUP_TOPICS_INTAKE"] = "hub", "intake.{raw}"
	movedCompose["migrate"] = activate // before the topics
	movedChart := chart(t, checkout, "--set=jobs.activate=true,config.preset=hub,config.topics.intake=intake.{raw}")

	for way, files := range map[string]struct{ old, upgraded, moved containers }{
		"Compose": {compose(t, old), compose(t, checkout), movedCompose},
		"Helm":    {chart(t, old), chart(t, checkout, "--set=jobs.activate=true"), movedChart},
	} {
		t.Run(way, func(t *testing.T) {
			t.Parallel()
			s := newSite(t)
			s.binary = oldBinary
			s.up(t, files.old)
			first, topics := s.send(t, "acme:as2", inbox), s.topics(t)
			require.NotEqual(t, version5Verdicts, verdicts(first))

			s.upgrade(t, files.upgraded)
			require.Equal(t, topics, s.topics(t))
			require.Equal(t, verdicts(first), verdicts(s.send(t, "beta:as2", inbox)), "a new tenant")
			clean := s.clean(t)
			require.Equal(t, keys(first), keys(s.send(t, "acme:as2", inbox)))
			require.Equal(t, clean, s.clean(t))
			require.Contains(t, s.filter.Log(), "passes twice")

			s.up(t, files.moved)
			s.send(t, "acme:as2", inbox)
			payment := string(read(t, inbox, "8-payments.xml")) // it was a dead letter before the move
			require.Equal(t, append(clean, payment), s.clean(t), "the old rows still hold their resends")
			require.Equal(t, inboxVerdicts, verdicts(s.send(t, "gamma:as2", inbox)))
		})
	}
}

// The preset under key version 5 reads neither the payment file nor its ZIP.
const version5Verdicts = "NEW NEW SEEN NEW NEW DRIFT NEW SEEN INVALID INVALID INVALID"

// The last release installs a hub with the preset and splitting. Its files are still held after the upgrade.
func TestAHubWithThePresetIsUpgraded(t *testing.T) {
	t.Parallel()
	old := t.TempDir()
	require.NoError(t, released.Last().Unpack(t.Context(), old))
	oldBinary, err := released.Last().Program(t.Context())
	require.NoError(t, err)
	s := newSite(t)
	s.binary = oldBinary
	s.up(t, compose(t, old))
	first, topics := s.send(t, "acme:as2", inbox), s.topics(t)
	require.Equal(t, inboxVerdicts, verdicts(first))

	clean := s.clean(t)
	s.upgrade(t, compose(t, checkout))
	require.Equal(t, topics, s.topics(t))
	require.Equal(t, keys(first), keys(s.send(t, "acme:sftp", inbox)))
	require.Equal(t, clean, s.clean(t), "resends over another channel")
	require.Equal(t, inboxVerdicts, verdicts(s.send(t, "beta:as2", inbox)))
}

// upgrade stops a release's filter, and starts the current program.
func (s *site) upgrade(t *testing.T, all containers) {
	t.Helper()
	require.NoError(t, s.filter.Terminate(t.Context()))
	s.filter = nil
	s.binary = current(t)
	s.up(t, all)
}

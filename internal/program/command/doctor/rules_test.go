package doctor

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/config/rollout"
)

func TestJudgeRules(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		r    Rules
		want Findings
	}{
		"active": {
			Rules{Ours: "9c41", Active: "9c41"},
			Findings{{OK, areaRules, "fingerprint 9c41 is active", ""}},
		},
		"empty ledger": {
			Rules{Ours: "9c41", Empty: true},
			Findings{{OK, areaRules, "fingerprint 9c41; no rules are active yet: the first process activates its own", ""}},
		},
		"keys of nobody": {
			Rules{Ours: "9c41", Refused: "this ledger has keys"},
			Findings{{Fail, areaRules, "this ledger has keys", "dedup config activate --dry-run, or use the configuration of the active rules"}},
		},
		"others": {
			Rules{Ours: "9c41", Active: "77aa", Refused: "they differ"},
			Findings{{Fail, areaRules, "they differ", "dedup config activate --dry-run, or use the configuration of the active rules"}},
		},
		"not activated": {
			Rules{Ours: "9c41", Active: "77aa", Unused: "they differ"},
			Findings{{Warn, areaRules, "they differ", rollout.UnusedRepair}},
		},
		"observing": {
			Rules{Ours: "9c41", Active: "9c41", Observing: []string{"newco:* (dedup.yaml:7)"}},
			Findings{
				{OK, areaRules, "fingerprint 9c41 is active", ""},
				{Warn, areaRules, "newco:* (dedup.yaml:7) is only observed: duplicates go to the clean topic, marked by dedup-status", "set mode: enforce once the marked duplicates look correct"},
			},
		},
	} {
		require.Equal(t, c.want, c.r.Judge(), name)
	}
}

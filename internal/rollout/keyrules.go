package rollout

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"dedupledger/internal/config"
	"dedupledger/internal/rules"
	"dedupledger/ledger"
)

// KeyRules are the settings that determine a message's keys.
type KeyRules struct {
	definition  rules.Making
	Fingerprint string
	text        []byte // as stored in the ledger
}

// NewKeyRules extracts the key rules from a configuration.
func NewKeyRules(c *config.Config, set *rules.Set) (KeyRules, error) {
	m := KeyRules{definition: set.Making(c.MakesKeys()...)}
	m.Fingerprint = m.definition.Fingerprint()
	var err error
	if m.text, err = json.Marshal(m.definition); err != nil {
		return m, fmt.Errorf("writing the rules that make keys: %w", err)
	}
	return m, nil
}

func (m *KeyRules) rules() ledger.Rules {
	return ledger.Rules{Fingerprint: m.Fingerprint, Text: m.text}
}

// Mismatch explains how m differs from the active rules, or returns "".
func (m *KeyRules) Mismatch(active *ledger.Rules) string {
	const repair = "; `dedup config activate --dry-run` tells what that would mean, `dedup config activate` makes those of this configuration active"
	switch active.Fingerprint {
	case m.Fingerprint:
		return ""
	case "":
		return "this ledger has keys, and no rules are recorded as having made them: a version before 0.2 did" + repair
	}
	what := "the rules that make keys are not the active ones"
	differ, err := m.differences(active)
	switch {
	case err != nil:
		differ = []string{err.Error()}
	case len(differ) == 0:
		differ = []string{"the active ones are of a program that makes keys in another way"}
	}
	return fmt.Sprintf("%s: fingerprint %s here, %s active since %s. %s%s", what, m.Fingerprint, active.Fingerprint,
		active.Since.Format(time.RFC3339), strings.Join(differ, "; "), repair)
}

func (m *KeyRules) differences(active *ledger.Rules) ([]string, error) {
	if active.Text == nil {
		return nil, errors.New("what the active ones say is not kept")
	}
	theirs, err := rules.ParseMaking(active.Text)
	if err != nil {
		return nil, err
	}
	return m.definition.Differences(theirs), nil
}

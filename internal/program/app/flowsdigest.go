package app

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"

	"dedupledger/internal/config"
	"dedupledger/internal/keys/rules"
)

// SettingFlows is the name of FlowsDigest among the settings of Installation.
const SettingFlows = "flows"

// FlowsDigest identifies a configuration's rules. Unlike the fingerprint of the key rules it
// covers every setting, such as mode and window.
func FlowsDigest(cfg *config.Config) string {
	sum := sha256.New()
	if cfg.Preset == rules.PresetHub {
		fmt.Fprintln(sum, cfg.Preset)
	}
	for i := range cfg.Flows {
		for _, t := range cfg.Flows[i].Texts() { // each rule starts with match
			fmt.Fprintf(sum, "%s %q %q\n", t.Name, t.Value, t.Items)
		}
	}
	return hex.EncodeToString(sum.Sum(nil)[:8])
}

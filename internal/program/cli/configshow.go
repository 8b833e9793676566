package cli

import (
	"dedupledger/internal/base/setting"
	"dedupledger/internal/config"
	"dedupledger/internal/keys/rules"
)

// shownKey is one setting in JSON output. Value is a string, list or map, with secrets
// removed.
type shownKey struct {
	Key      string `json:"key"`
	Value    any    `json:"value"`
	From     string `json:"from,omitempty"` // default, file:line, variable
	Hidden   bool   `json:"hidden,omitempty"`
	Required bool   `json:"required,omitempty"`
	Later    bool   `json:"later,omitempty"` // released; marks a setting without an implementation, and there is none now
	Meaning  string `json:"meaning,omitempty"`
}

// shown is `dedup config show -o json`.
type shown struct {
	Keys  []shownKey  `json:"keys"`
	Flows []shownRule `json:"flows"`
}

type shownRule struct {
	From     string         `json:"from"`
	Settings map[string]any `json:"settings"`
}

func shownOf(e *config.Effective) shown {
	s := shown{Flows: []shownRule{}}
	for _, v := range e.Values {
		s.Keys = append(s.Keys, shownKey{
			Key: v.Path, Value: setting.Plain(v.Written.Shape, v.Written.Text, v.Written.Items, v.Written.Pairs),
			From: v.From(), Hidden: v.Hidden, Required: v.Required,
		})
	}
	all := e.Set.Rules()
	for i := range all {
		s.Flows = append(s.Flows, shownRule{all[i].At.String(), settingsOf(&all[i])})
	}
	return s
}

func keysOf(keys []config.Key) shown {
	s := shown{Flows: []shownRule{}}
	for _, k := range keys {
		s.Keys = append(s.Keys, shownKey{
			Key: k.Path, Value: setting.Plain(k.Default.Shape, k.Default.Text, k.Default.Items, k.Default.Pairs),
			Required: k.Required, Meaning: k.Meaning,
		})
	}
	return s
}

func settingsOf(r *rules.Rule) map[string]any {
	settings := map[string]any{}
	for _, t := range r.Texts() {
		settings[t.Name] = setting.Plain(t.Shape, t.Value, t.Items, nil)
	}
	return settings
}

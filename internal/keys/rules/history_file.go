package rules

import (
	"errors"
	"maps"
	"slices"
	"time"
)

// File has the flows and types of the activated configuration with all their settings, also those
// that make no key. A process whose own file differs takes them from here.
type File struct {
	BuiltinRules bool `json:"builtinRules"`
	Entries      Diff `json:"entries"` // from the key rules, which have most of them
	// Binding says that they apply to every process. Older releases let a restart apply an edit instead,
	// unless its digest was among Replaced.
	Binding  bool     `json:"binding,omitempty"`
	Replaced []string `json:"replaced,omitempty"`
	// ObeysInvalid says that on_missing_key: invalid counts under the preset.
	ObeysInvalid bool `json:"obeysInvalid,omitempty"`
	// CleanNames are those of the last file that a person has activated.
	CleanNames CleanNames `json:"cleanNames,omitzero"`
}

// CleanNames are the settings that give a raw topic its clean topic, unless its entry does.
type CleanNames struct {
	Raw   string `json:"raw"`
	Clean string `json:"clean"`
}

// CleanNames returns zero if none are stored.
func (m KeyRules) CleanNames() CleanNames {
	if !m.HasFile() {
		return CleanNames{}
	}
	return m[0].File.CleanNames
}

// WithCleanNames returns a copy that stores them. m comes from WithFile.
func (m KeyRules) WithCleanNames(names CleanNames) KeyRules {
	file := *m[0].File
	file.CleanNames = names

	m = slices.Clone(m)
	m[0].File = &file
	return m
}

// WithFile returns a copy that has the whole rules of s, a set from New. Its fingerprint is the same.
func (m KeyRules) WithFile(s *Set) KeyRules {
	m = slices.Clone(m)
	entries := s.wholeRules().entries().diff(m.entries())
	m[0].File = &File{BuiltinRules: s.builtinRules, Entries: entries, Binding: true, ObeysInvalid: true}
	return m
}

// wholeRules returns the configured types and flows with all their settings.
func (s *Set) wholeRules() (whole KeyRules) {
	for _, d := range s.preset.Types {
		whole = append(whole, wholeType(d))
	}
	for i := range s.own {
		whole = append(whole, s.own[i].entry(func(Text) bool { return true }))
	}
	return whole
}

// wholeRules returns what WithFile has stored.
func (m KeyRules) wholeRules() KeyRules { return m[0].File.Entries.apply(m.entries()).keyRules() }

// HasFileOf reports whether the stored flows and types are those of s, wherever they are written.
func (m KeyRules) HasFileOf(s *Set) bool {
	return m.HasFile() && m.wholeRules().equal(s.wholeRules())
}

// Binds reports whether the stored flows and types apply in place of those of s. Those that an older
// release has stored may lack an edit that its processes ran with, which an upgrade must not undo.
func (m KeyRules) Binds(s *Set) bool {
	return m.HasBindingFile() || m.HasFile() && slices.Contains(m[0].File.Replaced, s.wholeRules().Fingerprint())
}

// HasBindingFile reports whether the stored flows and types apply to every process.
func (m KeyRules) HasBindingFile() bool { return m.HasFile() && m[0].File.Binding }

// FlowsBeyond is KeyRules.Beyond for the flows and types with all their settings. active has a file.
func (s *Set) FlowsBeyond(active KeyRules) (Additions, bool) {
	return s.wholeRules().Beyond(active.wholeRules())
}

// OtherDifferences is KeyRules.Differences for the settings that make no key.
func (s *Set) OtherDifferences(active KeyRules) []string {
	if !active.HasFile() {
		return nil
	}
	return s.otherSettings(s.wholeRules()).Differences(s.otherSettings(active.wholeRules()))
}

// otherSettings returns the entries that have settings outside the key rules, with only those.
func (s *Set) otherSettings(whole KeyRules) (others KeyRules) {
	for _, r := range whole {
		makesKeys := func(name string, _ []string) bool {
			if isType(r) {
				return !makesNoKey(name)
			}
			choosesLedgerScope := name == "mode" && s.preset.Hub && r.Key == "" // observed channels have their own
			return choosesLedgerScope || slices.Contains(keySettings(), name)
		}

		other := r
		other.Set = maps.Clone(r.Set)
		if maps.DeleteFunc(other.Set, makesKeys); len(other.Set) > 0 {
			others = append(others, other)
		}
	}
	return others
}

// HasFile reports whether Set.Adopt can use the rules. Older releases store only the key rules.
func (m KeyRules) HasFile() bool { return m.versioned() && m[0].File != nil }

// Adopt is Follow for a set whose configuration is not the activated one. It takes the stored flows,
// types and channels in place of its own.
func (s *Set) Adopt(active KeyRules, now time.Time) error {
	file := active[0].File
	whole := active.wholeRules()
	if len(whole) < len(file.Entries) {
		return errors.New("the stored flows are damaged")
	}
	for i := range whole {
		whole[i].At = "the active rules" // its line is in another file
	}

	own, err := whole.read()
	if err != nil {
		return err
	}
	for i := range own {
		if own[i].IsFast() && !s.startedFast(own[i].Match.Value) {
			own[i].Durability.Value = DurabilityStrict
		}
	}

	preset := active.Preset()
	preset.Types = whole.types()
	return s.follow(source{own, file.BuiltinRules, preset}, active, now)
}

// startedFast reports whether the process was started with durability: fast for a glob. Any
// other flow may lack the queue to PostgreSQL, and its keys in Redis.
func (s *Set) startedFast(match string) bool {
	return slices.ContainsFunc(s.own, func(r Rule) bool { return r.IsFast() && r.Match.Value == match })
}

// WithFormats returns a copy with another value of formats, if the rules have the preset.
func (m KeyRules) WithFormats(formats string) KeyRules {
	preset := m.Preset()
	preset.Formats = formats

	m = slices.Clone(m)
	if at := slices.IndexFunc(m, func(r KeyRule) bool { return r.Set[presetSetting] != nil }); at >= 0 {
		m[at] = preset.keyRule()
	}
	return m
}

// FollowsFormats reports whether the configuration leaves formats to the ledger.
func (s *Set) FollowsFormats() bool { return s.preset.AllFormats() && s.preset.Formats != FormatsAll }

// LongestWindow returns the longest window that the stored flows write, or 0.
func (m KeyRules) LongestWindow() (longest time.Duration) {
	if !m.HasFile() {
		return 0
	}

	own, _ := m.wholeRules().read() // unreadable flows name none
	for i := range own {
		longest = max(longest, own[i].Window.Value)
	}
	return longest
}

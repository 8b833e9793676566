package rules

import (
	"fmt"
	"slices"
	"strconv"

	"dedupledger/internal/core/msgkey"
)

// At returns the same rules compiled for a key version up to msgkey.CurrentVersion. Only a set
// from New has them.
func (s *Set) At(v msgkey.Version) *Set { return s.versions[v-msgkey.Version1] }

// Version returns the key version in use.
func (s *Set) Version() msgkey.Version { return s.inUse().version }

func (s *Set) inUse() *Set {
	if f := s.followed.Load(); f != nil {
		return f.set
	}
	return s
}

// NeedsVersion3 names the configured settings that older key versions cannot apply.
func (s *Set) NeedsVersion3() (needs []string) {
	if len(s.ids) > 0 {
		needs = append(needs, idsPath)
	}
	for i := range s.own {
		r := &s.own[i]
		for _, name := range slices.Concat(r.Extractors.Value, r.Aliases.Value) {
			if slices.Contains([]string{msgkey.Document, msgkey.RecordKey, msgkey.Headers, msgkey.Debezium}, name) {
				needs = append(needs, "the extractor "+name)
			}
		}
		if r.InvoiceDate.Set {
			needs = append(needs, "invoice_date")
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(needs)))
}

// versionSetting names the first entry of KeyRules. Version 1 has no such entry.
const versionSetting = "key_version"

func versionRule(v msgkey.Version) KeyRule {
	return KeyRule{Path: versionSetting, At: builtinPlace().Name, Set: map[string][]string{versionSetting: {strconv.Itoa(int(v))}}}
}

func (m KeyRules) versioned() bool { return len(m) > 0 && m[0].Path == versionSetting }

// Version returns the key version of the rules. It fails for one that this release lacks.
func (m KeyRules) Version() (msgkey.Version, error) {
	if !m.versioned() {
		return msgkey.Version1, nil
	}
	for v := msgkey.Version2; v <= msgkey.CurrentVersion(); v++ {
		if known := versionRule(v); known.same(&m[0]) {
			return v, nil
		}
	}
	return 0, fmt.Errorf("key version %s needs a newer release", shown(m[0].Set[versionSetting], true))
}

// At returns the rules that the same configuration has under another key version.
func (m KeyRules) At(v msgkey.Version) KeyRules {
	if own, _ := m.Version(); own == v {
		return m
	}
	isBuiltin := func(r KeyRule) bool { return r.At == builtinPlace().Name }
	own := slices.DeleteFunc(slices.Clone(m), isBuiltin)
	// Without builtin_rules, the defaults are the only built-in entry with a glob.
	builtinRules := slices.ContainsFunc(m, func(r KeyRule) bool { return isBuiltin(r) && r.Match != "" && r.Match != "*:*" })
	none, _ := compileSet(nil, builtinRules, v, Preset{}) // the built-in rules are valid
	return none.KeyRules(own...)
}

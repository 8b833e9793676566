package rules

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
	"dedupledger/ledger"
)

// addNeighbors says where else the ledger looks for a numbered document that has no row.
func (f *Flow) addNeighbors(d *ledger.Document, c *content, hasBuiltinWindow bool) {
	d.Peers = f.peers

	year, before, after := splitAtYear(c.Key)
	date, isDate := parseDay(c.Date)
	if !isDate {
		return
	}
	day := date.Format(time.DateOnly)
	if hasBuiltinWindow && !f.RecordClock { // whoever sets a window says that numbers are used again after it
		d.Issued = day
	}
	if date.Year() != year {
		return
	}
	d.Date = day
	if f.set.version < msgkey.Version9 {
		return
	}

	for _, days := range []int{-ledger.ReprintDays, ledger.ReprintDays} {
		if other := date.AddDate(0, 0, days).Year(); other != year {
			d.OtherYear = f.with.Version.Shorten(before + strconv.Itoa(other) + after)
		}
	}
}

// splitAtYear returns the year in a document's full key, and the text around it. The year is 0 if the key has none.
func splitAtYear(key string) (year int, before, after string) {
	fields := 3 // kind, seller and number of an XML invoice
	if docalias.Is(key) {
		fields = 4
	}

	rest := key
	for range fields {
		_, rest, _ = strings.Cut(rest, "/")
	}
	text, _, _ := strings.Cut(rest, "/")
	if len(text) != len("2026") {
		return 0, "", ""
	}
	year, _ = strconv.Atoi(text) // 0 for any other text
	return year, key[:len(key)-len(rest)], rest[len(text):]
}

// parseDay reads msgkey.Identity.Date.
func parseDay(text string) (time.Time, bool) {
	if len(text) >= len(time.DateOnly) && text[len("2026")] == '-' {
		text = strings.ReplaceAll(text[:len(time.DateOnly)], "-", "")
	}
	const layout = "20060102"
	if len(text) < len(layout) {
		return time.Time{}, false
	}
	day, err := time.Parse(layout, text[:len(layout)])
	return day, err == nil && day.Year() > 0
}

// findPeers returns ledger.Document.Peers. Nobody may be reading an observed flow, so it is no peer either.
func (f *Flow) findPeers() string {
	s := f.set
	if !f.ownKeys || s.version < msgkey.Version9 || f.Observes() {
		return ""
	}

	var separate glob
	for _, pattern := range s.preset.Separate {
		g, _ := compileGlob(pattern, scopeOctets) // checked when the configuration was loaded
		separate = append(separate, g...)
	}
	if separate.match(f.scope) {
		return ""
	}

	tenant := ledger.Tenant(f.scope)
	peers := separate.flowsOf(tenant, "-")
	for _, i := range s.modes {
		sign := "+"
		if s.rules[i].Mode.Value == ModeObserve {
			sign = "-"
		}
		peers = append(peers, s.rules[i].match.flowsOf(tenant, sign)...)
	}
	if all := slices.Index(peers, "+*"); all >= 0 {
		peers = peers[:all]
	}
	return strings.Join(append(peers, "+*"), " ")
}

// flowsOf returns what the glob says of one tenant's flows, each pattern after the sign.
func (g glob) flowsOf(tenant, sign string) (patterns []string) {
	for _, a := range g {
		if tenants, flows, _ := strings.Cut(a.prefix+a.rest, ":"); wildcard(tenants, tenant) {
			patterns = append(patterns, sign+flows)
		}
	}
	return patterns
}

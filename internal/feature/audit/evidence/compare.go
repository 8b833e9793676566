package evidence

import (
	"fmt"
	"slices"
	"strings"

	"dedupledger/client"
	"dedupledger/internal/feature/audit/explain"
	"dedupledger/internal/keys/diff"
	"dedupledger/ledger"
)

// maxComparisons bounds the payloads that one page reads.
const maxComparisons = 10

// comparison shows how one version differs from the one that was delivered before it.
type comparison struct {
	Original, Copy *arrival
	diff.Result
}

func (v *version) content(s *Source) (*diff.Document, string) {
	if !v.read {
		payload, why := s.Content(v.first)
		reader := s.Rules.Reader(v.first.Scope.String())
		v.document, v.why, v.read = s.Avro.Open(reader, payload), why, true
	}
	return v.document, v.why
}

func (p *page) compare(s *Source) {
	done := map[[2]*version]bool{}
	for _, c := range p.Copies {
		if x := c.event.Record; c.before == nil && x != nil && x.Verdict == ledger.Drift && !c.foreign && c.Result != heldResult {
			p.Missing = append(p.Missing, fmt.Sprintf("Copy %d is not compared, because its accepted copy is not listed.", c.Number))
		}
		if c.before == nil || c.before.Version == c.Version || done[[2]*version{c.before.Version, c.Version}] {
			continue
		}
		if done[[2]*version{c.before.Version, c.Version}] = true; len(done) <= maxComparisons {
			p.compareWithOriginal(s, c)
		}
	}
	if n := int64(len(done) - maxComparisons); n > 0 {
		p.Missing = append(p.Missing, fmt.Sprintf("Only the first %d differing versions are compared, and not the %s.", maxComparisons, count(n, "other", "others")))
	}
}

func (p *page) compareWithOriginal(s *Source, c *arrival) {
	var documents [2]*diff.Document
	for i, side := range []*arrival{c.before, c} {
		var why string
		if documents[i], why = side.Version.content(s); why != "" {
			bank := accountWithoutOriginal(s, c)
			missing := fmt.Sprintf("Copy %d is not compared with copy %d. The content of copy %d is missing: %s. The checksums show that they differ. %s",
				c.Number, c.before.Number, side.Number, why, explain.Account(bank))
			p.Missing = append(p.Missing, strings.TrimSpace(missing))
			p.warnOfAccount(c, bank)
			return
		}
	}
	result := diff.Compare(documents[0], documents[1])
	var notes []string
	for _, note := range result.Notes {
		note, _, _ = strings.Cut(note, " Download ") // a reader of paper cannot
		notes = append(notes, strings.ReplaceAll(note, "payload", "file"))
	}
	if result.Incomplete {
		p.Missing = append(p.Missing, fmt.Sprintf("The comparison of copy %d with copy %d is not complete. %s", c.Number, c.before.Number, strings.Join(notes, " ")))
	}
	if result.Notes = notes; !slices.ContainsFunc(result.Rows, func(row client.DiffRow) bool { return row.Changed }) {
		result.Rows = nil
	}
	p.warnOfAccount(c, result.Bank)
	p.Comparisons = append(p.Comparisons, comparison{c.before, c, result})
}

// accountWithoutOriginal checks a copy's accounts against the hash that an import of its original has kept, if any.
func accountWithoutOriginal(s *Source, c *arrival) string {
	document, why := c.Version.content(s)
	if why != "" {
		return client.BankUnchecked
	}

	if imported := explain.ImportOf(c.before.event); imported != nil {
		return document.CheckAccounts(imported.Accounts)
	}
	return document.CheckAccounts("")
}

func (p *page) warnOfAccount(c *arrival, bank string) {
	if bank == client.BankChanged {
		p.Warnings = append(p.Warnings, fmt.Sprintf("Copy %d names another bank account than copy %d.", c.Number, c.before.Number))
	}
}

package memledger

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"dedupledger/internal/core/docalias"
	"dedupledger/ledger"
)

// numbered is what makes a document's row the neighbor of another.
type numbered struct {
	date     string
	hasPeers bool

	documentType, recipients uint32 // short digests of an invoice's docalias.Addressee
}

// noteNumbered keeps what neighborOf needs of a NEW record.
func (m *Ledger) noteNumbered(made *Row, r *ledger.Registration) {
	if r.HasPeers() || r.Document.OtherYear != "" || invoiceName(r) != "" {
		documentType, recipients := docalias.Addressee(r.Keys[0].Key)
		m.numbered[made] = numbered{r.Document.Date, r.HasPeers(), m.shortText(documentType), m.shortText(recipients)}
	}
	scope := r.Keys[0].Scope
	tenant := ledger.Tenant(scope)
	if r.HasPeers() && !slices.Contains(m.peers[tenant], scope) {
		m.peers[tenant] = append(m.peers[tenant], scope)
	}
}

// neighborOf is dedup_find_neighbors for a record without a row. It returns nil if there is none.
func (m *Ledger) neighborOf(r *ledger.Registration) (found *Row, reason string) {
	if len(r.Keys) == 0 || !r.HasPeers() && r.Document.OtherYear == "" {
		return nil, ""
	}
	own := r.Keys[0]
	scopes := []string{own.Scope}
	if r.HasPeers() {
		scopes = append(scopes, m.peers[ledger.Tenant(r.TenantFlow)]...)
	}

	name := invoiceName(r)
	for n, key := range []string{own.Key, name, r.Document.OtherYear, otherYearName(name, &r.Document)} {
		sameYear := n < 2
		for _, scope := range scopes {
			found = m.firstOfAnyIssuer(ledger.Key{Scope: scope, Key: key})
			switch other, known := m.numbered[found]; {
			case !known, scope != own.Scope && !other.hasPeers:
			case sameYear && scope != own.Scope:
				return found, ledger.ReasonOtherFlow
			case !sameYear && ledger.NearInTime(other.date, r.Document.Date):
				return found, ledger.ReasonOtherYear
			}
		}
	}
	return nil, ""
}

// invoiceName is dedup_invoice_name.
func invoiceName(r *ledger.Registration) string {
	for _, alias := range r.Keys[1:] {
		if docalias.IsInvoiceName(alias.Key) {
			return alias.Key
		}
	}
	return ""
}

// otherYearName is dedup_other_year_name.
func otherYearName(name string, d *ledger.Document) string {
	date, err := time.Parse(time.DateOnly, d.Date)
	stem, hasYear := strings.CutSuffix(name, "/"+strconv.Itoa(date.Year()))
	switch {
	case err != nil, !hasYear, d.OtherYear == "":
		return ""
	case date.Month() < time.July:
		return stem + "/" + strconv.Itoa(date.Year()-1)
	}
	return stem + "/" + strconv.Itoa(date.Year()+1)
}

// isSameInvoice is dedup_same_invoice.
func isSameInvoice(r *ledger.Registration, res *ledger.Result) bool {
	return r.Document.Kind != "" && docalias.IsInvoiceName(res.Matched)
}

// otherRecipient is dedup_other_recipient for an invoice and the row that its name has found.
func (m *Ledger) otherRecipient(found *Row, r *ledger.Registration) bool {
	first := m.numbered[found]
	documentType, recipients := docalias.Addressee(r.Keys[0].Key)
	return first.documentType == m.shortText(documentType) && first.recipients != m.shortText(recipients)
}

// firstOfAnyIssuer is first for a key that may add or omit its issuer.
func (m *Ledger) firstOfAnyIssuer(k ledger.Key) *Row {
	if found := m.first(&k); found != nil {
		return found
	}
	other := ledger.Key{Scope: k.Scope, Key: ledger.WithoutIssuer(k.Key)}
	if other.Key == k.Key {
		other.Key = m.issuersOf(&other).first
	}
	return m.first(&other)
}

// holdWithNeighbor is dedup_hold_neighbors.
func (m *Ledger) holdWithNeighbor(found *Row, r *ledger.Registration, reason string) string {
	if !m.note(versionOf(found, r, r.TenantFlow+" "+r.Keys[0].Key)) {
		return ledger.ReasonRepeated
	}
	return reason
}

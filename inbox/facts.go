package inbox

import "github.com/twmb/franz-go/pkg/kgo"

// Facts say what a record is, so that a handler can choose a parser without opening it. They are
// the headers dedup-format to dedup-member of a hub with the preset. An unknown fact is empty.
type Facts struct {
	Format   string // such as edifact, ubl or cii
	Wrappers string // around the document, from the outside in, as in "mime,zip"

	// These are percent-encoded; see url.PathUnescape.
	Type    string // such as INVOIC, CreditNote or a declared type
	Partner string
	Number  string
	Member  string // the path of the document in its wrappers
}

// FactsOf reads the headers of a clean record.
func FactsOf(r *kgo.Record) Facts {
	return Facts{
		Format:   header(r, "dedup-format"),
		Wrappers: header(r, "dedup-wrappers"),
		Type:     header(r, "dedup-type"),
		Partner:  header(r, "dedup-partner"),
		Number:   header(r, "dedup-number"),
		Member:   header(r, "dedup-member"),
	}
}

package ledger

// Facts say what a file is. They are known only under preset: hub from key version 6, and no verdict
// reads them. An unknown fact is empty.
type Facts struct {
	Format string // of the document inside all wrappers, such as edifact, ubl or pdf

	// These are percent-encoded, like the fields of a key, and may have any length.
	Type    string // such as INVOIC, 810, CreditNote or the name of a declared type
	Partner string // the sender that its key names
	Number  string // of a business document, never a control number

	Wrappers []string // around the document, from the outside in; read-only
	Member   string   // the path of the file that holds it in its package, as the sender wrote it
}

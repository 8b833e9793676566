package docalias

import "strings"

// Kinds say what a record does to its document. The ledger stores them, and dedup_follows reads them.
const (
	Original     = "original"
	Blanket      = "blanket"      // an original blanket order
	Release      = "release"      // of a blanket order, without a number of its own
	Shipment     = "shipment"     // an original ship notice, which may be cancelled and issued anew
	Change       = "change"       // an order change, which is of no use without its order
	Cancellation = "cancellation" // of the whole document
	Other        = "other"        // such as a replacement, or one with an unknown code
)

// InvoiceKind is the kind of an invoice of EN 16931: its syntax, and a digest of the amount due.
func InvoiceKind(syntax, amount string) string { return syntax + "/" + amount }

// OtherSyntax reports whether two kinds are of invoices over one amount, one in UBL and one in CII.
func OtherSyntax(a, b string) bool {
	_, amount, isInvoice := strings.Cut(a, "/")
	return isInvoice && a != b && strings.HasSuffix(b, "/"+amount)
}

// BodyPrefix starts the alias of a message without a number whose repetition would do harm.
const BodyPrefix = "body:"

// Declares reports whether a kind says that it changes its document.
func Declares(kind string) bool { return kind == Change || kind == Cancellation || kind == Other }

// Overtakes is the test of the times in dedup_overtaken, in Unix milliseconds.
func Overtakes(delivered, change, now int64) bool {
	const skew = 5 * 60_000
	return change > 0 && change+skew < min(delivered, now) && delivered < now+skew
}

// IsOriginal reports whether a kind is Original, or one of its special cases.
func IsOriginal(kind string) bool { return kind == Original || kind == Blanket || kind == Release }

// PrecedesRelease reports whether a release may still follow a version of this kind.
func PrecedesRelease(kind string) bool { return kind == Blanket || kind == Change }

// PresetHash returns a stored hash mode without its ignored paths if only the preset has it, and otherwise "".
func PresetHash(mode string) string {
	if name, _, _ := strings.Cut(mode, "-"); name == "body/3" || name == "body/4" {
		return name
	}
	return ""
}

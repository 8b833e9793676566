package doctype

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"regexp"
	"slices"
	"strings"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
)

// Document is a file of a known type.
type Document struct {
	Type *Type
	// Lacks is "number" or "issuer" if the type declares that field and the file has none.
	Lacks string
	// Several says that the file has several numbers.
	Several bool
	// Damage is the code of a file that is cut off.
	Damage msgkey.Code

	value    []byte
	alias    docalias.Alias // without what depends on the class
	date     string         // as the file has it
	invoice  msgkey.Invoice
	isChange bool
}

func (t *Type) document(value []byte, found values) *Document {
	d := &Document{Type: t, value: value}
	if !t.Numbered() {
		return d
	}

	issuer, _ := found.parts(t.issuer, isIssuer)
	series, severalSeries := found.parts(t.series, isPresent)
	number, severalNumbers := found.parts(t.number, isNumber)
	d.Several = severalSeries || severalNumbers
	if slices.Contains(number, "") {
		d.Lacks = "number"
	} else if slices.Contains(issuer, "") {
		d.Lacks = "issuer"
	}

	d.date = found.of(t.date, isPresent).first
	last := len(number) - 1
	d.alias = docalias.Alias{
		Sender:    cmp.Or(docalias.Field(issuer...), t.Name),
		Recipient: docalias.NoRecipient,
		Type:      docalias.Field(slices.Concat([]string{t.Name}, number[:last], series)...),
		Number:    docalias.Field(number[last]),
		Year:      yearOf(d.date),
	}
	d.invoice = t.invoiceOf(issuer, series, number, d.date)
	d.isChange = slices.ContainsFunc(t.change, found.declares)
	return d
}

func (v values) parts(fields []field, usable func(string) bool) (parts []string, several bool) {
	for _, f := range fields {
		found := v.of(f, usable)
		parts = append(parts, found.first)
		several = several || found.several
	}
	return parts, several
}

// declares reports whether a condition of the setting change holds.
func (v values) declares(condition string) bool {
	if strings.Contains(condition, "=") {
		return !v.lacks(condition)
	}
	text := strings.ToLower(v[condition].first)
	return strings.Trim(text, "0") != "" && !slices.Contains([]string{"false", "no", "n"}, text)
}

// Key returns the document's full key as one of the class money. Rules with key are matched against it.
func (d *Document) Key() string {
	a := d.alias
	a.Function = docalias.OriginalFunction
	return a.String()
}

// DropYear makes the key the same in every year.
func (d *Document) DropYear() { d.alias.Year = "" }

// Identity returns the keys of a numbered document in a class other than State. It is zero if they
// need a hash and the file has none, as JSON with a repeated member.
func (d *Document) Identity(class string) msgkey.Identity {
	id := msgkey.Identity{Type: d.Type.Name, Kind: docalias.Original, Money: class == Money, Date: dayFirst.ReplaceAllString(d.date, "$3$2$1")}
	a := d.alias
	a.Function = docalias.OriginalFunction

	switch class {
	case Versions: // a change has a date of its own
		a.Year = ""
		a.Function = docalias.AnyVersion
		if d.isChange {
			id.Kind = docalias.Other
			id.Declared = true
		}
	case Once:
		sum, ok := d.Sum(nil)
		if !ok {
			return msgkey.Identity{}
		}
		a.Year = ""
		a.Number += ":" + digest(sum)
	}
	id.Key = a.String()

	if d.Type.isNACHA() {
		id.Money = true
		id.Form = nachaForm(d.value)
	}

	mayGetNewIDs := len(d.Type.newIDs) > 0 && !id.Declared
	if mayGetNewIDs || d.Type.isNACHA() {
		sum, ok := d.sum(d.Type.withoutIDs, nil)
		if !ok {
			return msgkey.Identity{}
		}
		id.Body = docalias.BodyPrefix + a.Sender + "/" + a.Recipient + "/" + d.Type.Name + "/" + digest(sum)
	}
	return id
}

// Sum hashes the content without its envelope and the ignored paths. supplements is as in msgkey.Message.
func (d *Document) Sum(supplements []byte) ([sha256.Size]byte, bool) {
	return d.sum(d.Type.Hash, supplements)
}

func (d *Document) sum(mode msgkey.Mode, supplements []byte) ([sha256.Size]byte, bool) {
	if d.Type.isNACHA() {
		return d.Type.nachaPayments(d.value), true
	}

	m := &msgkey.Message{Value: d.value, Supplements: supplements}
	_, sum, ok := mode.Identified(m, &msgkey.Identity{Type: d.Type.Name}, "")
	return sum, ok
}

func digest(sum [sha256.Size]byte) string { return hex.EncodeToString(sum[:16]) }

func isPresent(text string) bool { return text != "" }

// placeholders are what senders write in a mandatory field for want of a value.
var placeholders = []string{
	"", "-", "n/a", "none", "null", "unknown", "undefined", "notprovided", "not provided", "nonref",
	"00000000-0000-0000-0000-000000000000",
}

func isNumber(text string) bool {
	return !slices.ContainsFunc(placeholders, func(p string) bool { return strings.EqualFold(p, text) })
}

// isIssuer also refuses a tax number such as ATU00000000, which all sellers without one share.
func isIssuer(text string) bool {
	return isNumber(text) && (strings.ContainsAny(text, digits[1:]) || !strings.HasSuffix(text, "000000"))
}

var (
	yearFirst = regexp.MustCompile(`^(19|20)\d\d($|\D|(0[1-9]|1[0-2])[0-3]\d)`)
	dayFirst  = regexp.MustCompile(`^(\d\d)\.(\d\d)\.(\d{4})`)
	yearLater = regexp.MustCompile(`\b(19|20)\d\d\b`)
)

// yearOf reads dates such as 2026-11-02, 20261102 and 2.11.2026. It returns "" for others.
func yearOf(date string) string {
	if yearFirst.MatchString(date) {
		return date[:len("2026")]
	}
	return yearLater.FindString(date)
}

package diff

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"dedupledger/client"
	"dedupledger/internal/base/visible"
)

// Limits of what a change shows, in characters and in steps of its path.
const (
	maxName   = 80
	maxValue  = 120
	valueLead = 40 // before the first difference
	maxSteps  = 4
)

// vagueNames say nothing without the name of their parent.
var vagueNames = strings.Fields("id name value code type description datetimestring identifier")

var totalNames = []string{
	amountDue, totalAmount, totalInCents, "Document number", "Invoice number",
	"PayableAmount", "DuePayableAmount", "ImportoTotaleDocumento", "P_15", // UBL, CII, FatturaPA, KSeF
	"total", "totalAmount", "total_amount", "amountDue", "amount_due",
}

func isTotal(s syntax, path []step) bool {
	return slices.Contains(totalNames, cmp.Or(label(s, path), path[len(path)-1].name))
}

// label returns a clerk's name for an element of a segment, or "".
func label(s syntax, path []step) string {
	n := len(path)
	if n < 2 || path[n-2].kind != segment {
		return ""
	}
	g, name := grammars[s], path[n-2].name
	position, _, _ := strings.Cut(path[n-1].name, " #")
	return cmp.Or(g.labels[name+" "+position], g.labels[g.tag(name)+" "+position])
}

// tag drops a segment's qualifier.
func (g *grammar) tag(name string) string {
	if g.joiner != "" {
		name, _, _ = strings.Cut(name, g.joiner)
	}
	return name
}

// describe names the field at the end of a path, and the parts of the document that hold it.
func describe(s syntax, path []step) (name, where string) {
	var names []string
	for i, st := range path {
		text := shorten(st.name, maxName)
		switch nth := strconv.Itoa(max(st.nth, 1)); {
		case i == 0 && st.nth == 0 && len(path) > 1 && (st.kind == loop && st.name == messageLoop || s == asXML || st.kind == object):
			// the whole document
		case i > 0 && path[i-1].kind == array && len(names) > 0:
			names[len(names)-1] += " " + nth
		case st.name == "":
			names = append(names, "Item")
		case st.nth > 0 || st.kind == loop || s == asLines:
			names = append(names, text+" "+nth)
		default:
			names = append(names, text)
		}
	}
	last, field := len(names)-1, path[len(path)-1]
	switch {
	case len(path) > 1 && path[len(path)-2].kind == segment:
		return describeElement(s, path, names[:last-1])
	case last > 0 && (field.kind == attribute || slices.Contains(vagueNames, strings.ToLower(field.name))):
		last--
	}
	return strings.Join(names[last:], " "), trail(names[:last])
}

// describeElement uses each standard's way to cite an element: QTY+47 1.2, IT104 or OBX-5.
func describeElement(s syntax, path []step, outer []string) (name, where string) {
	seg, position := path[len(path)-2], path[len(path)-1].name
	cited := shorten(seg.name, maxName)
	switch tag := grammars[s].tag(cited); s {
	case asHL7:
		cited += "-" + position
	case asX12:
		element, part, composite := strings.Cut(position, ".")
		if position = fmt.Sprintf("%s%02s", tag, element); composite {
			position += "-" + part
		}
		if tag == cited {
			cited = position
		} else {
			cited += " " + position
		}
	default:
		cited += " " + position
	}
	if i := slices.IndexFunc(seg.children, func(n *node) bool { return n.name == "3.2" }); s == asHL7 && seg.name == "OBX" && i >= 0 {
		outer = append(outer, shorten(seg.children[i].value, maxName)) // what was measured
	} else if seg.nth > 0 {
		outer = append(outer, fmt.Sprint(shorten(seg.name, maxName), " ", seg.nth))
	}
	if name = label(s, path); name == "" {
		return cited, trail(outer)
	}
	return name, trail(append(outer, cited))
}

// trail keeps the outermost step, which tells line items apart, and the innermost ones.
func trail(names []string) string {
	if len(names) > maxSteps {
		names = slices.Concat(names[:2], []string{"…"}, names[len(names)-maxSteps+2:])
	}
	return strings.Join(names, " › ")
}

func shorten(text string, limit int) string {
	for i := range text {
		if limit--; limit < 0 {
			return visible.Text(text[:i]) + "…"
		}
	}
	return visible.Text(text)
}

// newChange cuts long values so that their first difference stays in sight.
func newChange(kind, before, after string) client.FieldChange {
	a, b := []rune(before), []rune(after)
	equal := 0
	for equal < min(len(a), len(b)) && a[equal] == b[equal] {
		equal++
	}
	if max(len(a), len(b)) > maxValue && equal > valueLead {
		before, after = "…"+string(a[equal-valueLead:]), "…"+string(b[equal-valueLead:])
	}
	return client.FieldChange{Kind: kind, Old: shorten(before, maxValue), New: shorten(after, maxValue)}
}

// Summary describes the result of Compare in one line, such as PayableAmount 1687.40 → 1787.40.
func (r Result) Summary() string {
	switch more := r.ChangeCount - 1; {
	case more == 0:
		return r.Changes[0].String()
	case more == 1:
		return r.Changes[0].String() + " (and 1 more change)"
	case more > 1:
		return fmt.Sprintf("%s (and %d more changes)", r.Changes[0], more)
	}
	sentence, _, _ := strings.Cut(r.finding, ". ")
	return strings.TrimSuffix(sentence, ".")
}

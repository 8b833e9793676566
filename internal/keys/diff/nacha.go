package diff

import (
	"fmt"
	"strings"

	"dedupledger/internal/keys/doctype"
)

// nachaEntry has the fields of an entry record, each with the column at which it ends.
var nachaEntry = []struct {
	name      string
	end       int
	isAccount bool
}{
	{"Transaction code", 3, false},
	{"Routing number", 12, true},
	{"Account", 29, true},
	{"Amount", 39, false},
	{"Receiver", 79, false},
	{"Trace number", 94, false},
}

// textTree is for a document that parse cannot read. No stored hash depends on it, unlike on lineTree.
func textTree(text string) *tree {
	if !doctype.IsNACHA([]byte(text)) {
		return lineTree(format(text))
	}

	t := &tree{syntax: asNACHA}
	var isInternational bool // the entries of such a batch have another layout
	for record := range doctype.NACHARecords([]byte(text)) {
		columns := []rune(fmt.Sprintf("%-94s", record))
		if record[0] == '5' {
			isInternational = string(columns[50:53]) == "IAT"
		}

		if record[0] == '6' && !isInternational {
			t.addNACHAEntry(columns)
		} else {
			t.add(&t.root, plain, "Record", string(record))
		}
	}
	return t
}

func (t *tree) addNACHAEntry(columns []rune) {
	entry := t.add(&t.root, loop, "Entry", "")
	start := 1 // after the record type
	for _, field := range nachaEntry {
		value := strings.TrimSpace(string(columns[start:field.end]))
		t.add(entry, plain, field.name, value).declared = field.isAccount
		start = field.end
	}
}

// whyUnchecked explains the result for a tree that does not show all its accounts.
func (t *tree) whyUnchecked() string {
	if t.syntax == asNACHA {
		return "No domestic entry has another one, but headers, addenda and international entries are not checked."
	}
	return "No field of this format is known to hold it."
}

package client

import (
	"cmp"
	"strings"
)

// DiffAuto is the value of the parameter original of GET /v1/diff that selects the record's
// own original.
const DiffAuto = "auto"

// Diff is the response of GET /v1/diff.
type Diff struct {
	_ struct{} `additionalProperties:"true"`

	Original *DiffPayload `json:"original,omitempty" doc:"absent if not requested or not available"`
	Copy     DiffPayload  `json:"copy"`
	Rows     []DiffRow    `json:"rows" nullable:"false"`
	Notes    []string     `json:"notes,omitempty" nullable:"false" doc:"what the rows leave out, and why"`

	Changes     []FieldChange `json:"changes,omitempty" nullable:"false" doc:"the first 100 changed fields outside the envelope: bank accounts, then totals, then the rest"`
	ChangeCount int           `json:"changeCount,omitempty" doc:"the number of all changed fields"`

	Summary    string `json:"summary,omitempty" doc:"the change in one line; absent without an original, unless that was imported"`
	Incomplete bool   `json:"incomplete,omitempty" doc:"the original is missing, or a payload is binary, too large or cut short"`

	BankAccount string `json:"bankAccount,omitempty" enum:"changed,unchanged,unchecked" doc:"of a comparison: whether a field that says where money goes has changed. Plain JSON without such a field is unchanged, or has no value if its original is gone"`
}

// Values of Diff.BankAccount and ResendResult.BankAccount.
const (
	BankChanged   = "changed"
	BankUnchanged = "unchanged"
	BankUnchecked = "unchecked" // the original is gone, or a part that differs cannot be read
)

// Values of FieldChange.Kind.
const (
	FieldChanged = "changed"
	FieldAdded   = "added"
	FieldRemoved = "removed"
	FieldMoved   = "moved" // equal, but in another place
)

// FieldChange is a field that differs between two documents. Long texts are cut, and invisible
// characters are spelled out.
type FieldChange struct {
	_ struct{} `additionalProperties:"true"`

	Kind        string `json:"kind" enum:"changed,added,removed,moved"`
	Name        string `json:"name" example:"PayableAmount" doc:"for people; the wording may change between releases"`
	Where       string `json:"where,omitempty" example:"LegalMonetaryTotal" doc:"the parts of the document that hold the field"`
	Old         string `json:"old,omitempty"`
	New         string `json:"new,omitempty"`
	BankAccount bool   `json:"bankAccount,omitempty" doc:"the field says where money goes: an account, a bank, a payee or its address"`
}

// String gives the change in one line, such as PayableAmount 1687.40 → 1787.40.
func (c FieldChange) String() string {
	text := c.Name + " " + cmp.Or(c.Old, "(empty)") + " → " + cmp.Or(c.New, "(empty)")
	if c.Kind != FieldChanged {
		text = strings.TrimSpace(c.Kind + " " + c.Name + " " + c.Old + c.New)
	}
	if c.BankAccount {
		return "Bank account changed: " + text
	}
	return text
}

// DiffPayload describes one side of a Diff.
type DiffPayload struct {
	_ struct{} `additionalProperties:"true"`

	SHA256 string `json:"sha256"`
	Size   int    `json:"size" doc:"bytes"`
	From   string `json:"from,omitempty" doc:"the record from which the bytes were read"`
}

// DiffRow is a pair of lines, or a run of omitted equal lines.
type DiffRow struct {
	_ struct{} `additionalProperties:"true"`

	Original *DiffLine `json:"original,omitempty"`
	Copy     *DiffLine `json:"copy,omitempty"`
	Changed  bool      `json:"changed,omitempty"`
	Omitted  int       `json:"omitted,omitempty" doc:"number of equal lines"`
}

// DiffLine is a line of a formatted payload.
type DiffLine struct {
	_ struct{} `additionalProperties:"true"`

	Number int      `json:"number"`
	Parts  []string `json:"parts" nullable:"false" doc:"the line's text; parts at odd indexes differ from the other side"`
}

package client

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

	Summary    string `json:"summary,omitempty" doc:"the change in one line; absent without an original"`
	Incomplete bool   `json:"incomplete,omitempty" doc:"the original is missing, or a payload is binary, too large or cut short"`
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

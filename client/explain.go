package client

// Explanation is a history in words.
type Explanation struct {
	_ struct{} `additionalProperties:"true"`

	Next     string     `json:"next,omitempty" doc:"what the next copy will be, by the clock of the server that answers; none where the history is not complete"`
	Items    []Sentence `json:"items" nullable:"false" doc:"in order of the history; words are for people and may change"`
	Complete bool       `json:"complete" doc:"false: more than 500 events, the first of them are told; GET /v1/history has all"`
	Scope    string     `json:"scope" doc:"where the key is unique"`
	Key      string     `json:"key" doc:"canonical; empty with a place whose record has none"`

	Place *RecordExplanation `json:"place,omitempty" doc:"of a place that was asked about"`
}

// Sentence is one sentence.
type Sentence struct {
	_ struct{} `additionalProperties:"true"`

	Words string `json:"words"`
	At    Time   `json:"at"`
}

// RecordExplanation is the record at a place: words first, coordinates second.
type RecordExplanation struct {
	_ struct{} `additionalProperties:"true"`

	Words        []string      `json:"words" nullable:"false" doc:"for people; the verdict and why, then what the rules of now say"`
	Status       string        `json:"status,omitempty" enum:"NEW,SEEN,DRIFT,INVALID" doc:"as recorded; none where nothing is"`
	Reason       string        `json:"reason,omitempty" doc:"closed code"`
	Today        *Evaluation   `json:"today,omitempty" doc:"by the rules of now; none where the bytes are not there"`
	Place        string        `json:"place" doc:"as it was asked"`
	Origin       *Origin       `json:"origin,omitempty" doc:"the raw record"`
	Copy         *OutputRecord `json:"copy,omitempty" doc:"the output record, where that was named"`
	Registration *Registration `json:"registration,omitempty" doc:"what it registered"`
	Sighting     *Sighting     `json:"sighting,omitempty" doc:"what was kept of it"`
}

// Evaluation is what the rules of now make of a record.
type Evaluation struct {
	_ struct{} `additionalProperties:"true"`

	Status        string       `json:"status" enum:"NEW,SEEN,DRIFT,INVALID"`
	Reason        string       `json:"reason,omitempty" doc:"closed code"`
	Differs       bool         `json:"differs" doc:"from what is recorded"`
	Scope         string       `json:"scope" doc:"of the record; ?:? where it cannot be read"`
	LedgerScope   string       `json:"ledgerScope,omitempty"`
	Key           string       `json:"key,omitempty"`
	PayloadSHA256 string       `json:"payloadSha256"`
	Tried         []Extraction `json:"tried,omitempty" nullable:"false" doc:"every extractor of the flow"`
}

// OutputRecord is a record of an output.
type OutputRecord struct {
	_ struct{} `additionalProperties:"true"`

	Place   string `json:"place"`
	Status  string `json:"status" doc:"dedup-status"`
	Payload string `json:"payload,omitempty" enum:"omitted,reference" doc:"why its value is not the payload"`
}

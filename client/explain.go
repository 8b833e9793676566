package client

// Explanation is the response of GET /v1/explain.
type Explanation struct {
	_ struct{} `additionalProperties:"true"`

	Next     string     `json:"next,omitempty" doc:"the verdict the next copy would get, by the server's clock; absent if the history is incomplete"`
	Items    []Sentence `json:"items" nullable:"false" doc:"oldest first; the wording may change between releases"`
	Complete bool       `json:"complete" doc:"false if only the first 500 events are included; GET /v1/history lists all"`
	Scope    string     `json:"scope" doc:"ledger scope in which the key is unique"`
	Key      string     `json:"key" doc:"canonical key; empty if the record has none"`

	Standing *Standing          `json:"standing,omitempty" doc:"where the message stands; for a place, only if its delivery was rejected"`
	Place    *RecordExplanation `json:"place,omitempty" doc:"present if the request named a place"`

	SkippedMonths []SkippedMonth `json:"skippedMonths,omitempty" nullable:"false" doc:"archived months that the response leaves out"`
	PurgedUntil   *Time          `json:"purgedUntil,omitempty" doc:"present if purge_after has deleted entries that the response might have had, up to this time"`
}

// Standing says what the consumer has of a message, or what it waits for.
type Standing struct {
	_ struct{} `additionalProperties:"true"`

	Words string        `json:"words" example:"Rejected by erp: unknown supplier. Waiting for a resend."`
	Copy  *HistoryEvent `json:"copy,omitempty" doc:"the copy that a reviewer may want to act on"`
}

// Sentence describes one event of a key.
type Sentence struct {
	_ struct{} `additionalProperties:"true"`

	Words string `json:"words"`
	At    Time   `json:"at"`
}

// RecordExplanation explains the verdict of one record.
type RecordExplanation struct {
	_ struct{} `additionalProperties:"true"`

	Summary  string `json:"summary,omitempty" doc:"the recorded verdict and what became of the copy, for a reader who does not know Kafka"`
	Decision string `json:"decision,omitempty" doc:"who closed its review item, when and why"`
	Partner  string `json:"partner,omitempty" doc:"as in the review queue"`
	Document string `json:"document,omitempty" doc:"as in the review queue"`

	Advice  string `json:"advice,omitempty" doc:"what to do with an open item"`
	AsIs    bool   `json:"asIs,omitempty" doc:"it is a dead letter whose reason code allows a release with asIs"`
	Settled string `json:"settled,omitempty" doc:"why an open item can be dismissed: its content, or a repaired resend, has gone to clean"`

	Words        []string      `json:"words" nullable:"false" doc:"the recorded verdict and its reason, then the result under the current rules"`
	Status       string        `json:"status,omitempty" enum:"NEW,SEEN,DRIFT,INVALID" doc:"recorded verdict, if any"`
	Reason       string        `json:"reason,omitempty" doc:"reason code"`
	Today        *Evaluation   `json:"today,omitempty" doc:"result under the current rules; absent if the payload is unavailable"`
	Place        string        `json:"place" doc:"the requested record address"`
	Origin       *Origin       `json:"origin,omitempty" doc:"the raw record"`
	Copy         *OutputRecord `json:"copy,omitempty" doc:"the output record, if the request named one"`
	Registration *Registration `json:"registration,omitempty" doc:"the row this record registered"`
	Sighting     *Sighting     `json:"sighting,omitempty" doc:"the duplicate or invalid event stored for this record"`

	RedrivenAs string `json:"redrivenAs,omitempty" doc:"of a redriven dead letter: topic/partition/offset of the raw record as which it was checked again"`
}

// Evaluation is the result of applying the current rules to a record.
type Evaluation struct {
	_ struct{} `additionalProperties:"true"`

	Status        string       `json:"status" enum:"NEW,SEEN,DRIFT,INVALID"`
	Reason        string       `json:"reason,omitempty" doc:"reason code"`
	Differs       bool         `json:"differs" doc:"whether the result differs from the recorded one"`
	Scope         string       `json:"scope" doc:"the record's tenant:flow; ?:? if malformed"`
	LedgerScope   string       `json:"ledgerScope,omitempty"`
	Key           string       `json:"key,omitempty"`
	PayloadSHA256 string       `json:"payloadSha256"`
	Tried         []Extraction `json:"tried,omitempty" nullable:"false" doc:"result of every extractor of the flow"`
}

// OutputRecord is a record in the clean, duplicates or dead-letter topic.
type OutputRecord struct {
	_ struct{} `additionalProperties:"true"`

	Place   string `json:"place"`
	Status  string `json:"status" doc:"value of the dedup-status header"`
	Payload string `json:"payload,omitempty" enum:"omitted,reference" doc:"why the record value is not the payload"`
}

package client

import "encoding/json"

// Tally is a number of messages and their bytes.
type Tally struct {
	_ struct{} `additionalProperties:"true"`

	Count int64  `json:"count"`
	Bytes string `json:"bytes" doc:"a number of 64 bits"`
}

// PeriodCounts is one account; in = new + seen + drift + invalid.
type PeriodCounts struct {
	_ struct{} `additionalProperties:"true"`

	At      Time   `json:"at" doc:"start of the hour, day or month"`
	Scope   string `json:"scope" doc:"tenant:flow of the records; ?:? where it could not be read"`
	In      Tally  `json:"in"`
	New     Tally  `json:"new"`
	Seen    Tally  `json:"seen"`
	Drift   Tally  `json:"drift"`
	Invalid Tally  `json:"invalid"`
}

// CountsPage is a page of accounts.
type CountsPage struct {
	_ struct{} `additionalProperties:"true"`

	Items    []PeriodCounts `json:"items" nullable:"false"`
	Next     *string        `json:"next" nullable:"true"`
	Searched SearchRange    `json:"searched" doc:"since and until as they were widened to whole accounts"`
}

// Gap is a range of a raw partition whose records get no output, ever.
type Gap struct {
	_ struct{} `additionalProperties:"true"`

	Place          string `json:"place,omitempty" doc:"topic/partition/offset of its first record, as dismiss takes it; none where nobody knows the topic's name"`
	Topic          string `json:"topic,omitempty"`
	TopicID        string `json:"topicId" format:"uuid"`
	Partition      int32  `json:"partition"`
	From           string `json:"from" doc:"first offset of it"`
	To             string `json:"to" doc:"first offset behind it; below from where the log was cut"`
	Kind           string `json:"kind" enum:"log_start,epoch,no_output,skip,retired" doc:"how it came about; skip and retired: by a command"`
	State          string `json:"state" enum:"open,dismissed,known" doc:"known: a person has made it by a command"`
	Note           string `json:"note,omitempty"`
	FoundAt        Time   `json:"foundAt"`
	AcknowledgedAt *Time  `json:"acknowledgedAt,omitempty"`
	Action         string `json:"action,omitempty" doc:"id of the act that dismissed it"`
}

// GapPage is a page of them.
type GapPage struct {
	_ struct{} `additionalProperties:"true"`

	Items []Gap   `json:"items" nullable:"false" doc:"latest first"`
	Next  *string `json:"next" nullable:"true"`
}

// Action is what a person did.
type Action struct {
	_ struct{} `additionalProperties:"true"`

	ID     string          `json:"id"`
	At     Time            `json:"at"`
	Actor  string          `json:"actor"`
	Kind   string          `json:"kind" example:"dismiss"`
	Scope  string          `json:"scope,omitempty"`
	Key    string          `json:"key,omitempty"`
	Place  string          `json:"place,omitempty"`
	Reason string          `json:"reason"`
	Detail json.RawMessage `json:"detail" doc:"an object; its members go by kind"`
}

// ActionPage is a page of acts.
type ActionPage struct {
	_ struct{} `additionalProperties:"true"`

	Items []Action `json:"items" nullable:"false" doc:"latest first"`
	Next  *string  `json:"next" nullable:"true"`
}

// DismissRequest is the body, for the document.
type DismissRequest struct {
	Places []string `json:"places" minItems:"1" maxItems:"100" nullable:"false" doc:"topic/partition/offset of raw records, or of their copies in duplicates, dead-letter or clean, where the service reads Kafka; api:client/attempt of calls. In place of a raw topic's name its id will do"`
	Reason string   `json:"reason" minLength:"1" maxLength:"1000" pattern:"^[^\\x00-\\x1f\\x7f]*$" example:"partner informed"`
	DryRun bool     `json:"dryRun,omitempty" nullable:"true" doc:"the same answer, and nothing is written"`
}

// DismissResult is what became of one place.
type DismissResult struct {
	_ struct{} `additionalProperties:"true"`

	Place   string   `json:"place"`
	State   string   `json:"state,omitempty" enum:"dismissed,open" doc:"dismissed: now, or by the act that is named. open: of a dry run"`
	Action  string   `json:"action,omitempty" doc:"id of the act; the same when it is asked again"`
	What    string   `json:"what,omitempty" enum:"drift,dead_letter,gap"`
	Scope   string   `json:"scope,omitempty"`
	Key     string   `json:"key,omitempty"`
	Problem *Problem `json:"problem,omitempty"`
}

// DismissResponse are parallel to the places.
type DismissResponse struct {
	_ struct{} `additionalProperties:"true"`

	Action string          `json:"action,omitempty" doc:"id of the act, where all places have the same"`
	Items  []DismissResult `json:"items" nullable:"false"`
}

package client

import "encoding/json"

// Tally is a number of messages and their bytes.
type Tally struct {
	_ struct{} `additionalProperties:"true"`

	Count int64  `json:"count"`
	Bytes string `json:"bytes" doc:"64-bit integer"`
}

// PeriodCounts counts one scope's messages in one period: in = new + seen + drift + invalid.
type PeriodCounts struct {
	_ struct{} `additionalProperties:"true"`

	At      Time   `json:"at" doc:"start of the hour, day or month"`
	Scope   string `json:"scope" doc:"tenant:flow; ?:? for records with a malformed scope"`
	In      Tally  `json:"in"`
	New     Tally  `json:"new"`
	Seen    Tally  `json:"seen"`
	Drift   Tally  `json:"drift"`
	Invalid Tally  `json:"invalid"`

	Outcomes *Outcomes      `json:"outcomes,omitempty"`
	Reviews  *ReviewResults `json:"reviews,omitempty" doc:"only in /v1/hours; absent if an older release counted a DRIFT of the period"`
	Clean    *CleanRecords  `json:"clean,omitempty" doc:"only in /v1/hours; absent if an older release counted a part of the period"`
	WholeDay bool           `json:"wholeDay,omitempty" doc:"the hours of this old day were merged into this one"`
	Rejected int64          `json:"rejected,omitempty" doc:"only in /v1/hours: deliveries that consumers rejected or withdrew in this period. They still count as delivered"`
}

// CountsPage is a response of GET /v1/hours.
type CountsPage struct {
	_ struct{} `additionalProperties:"true"`

	Items    []PeriodCounts `json:"items" nullable:"false"`
	Next     *string        `json:"next" nullable:"true"`
	Searched SearchRange    `json:"searched" doc:"since and until, widened to whole periods"`
}

// Gap is an offset range of a raw partition whose records will never get an output.
type Gap struct {
	_ struct{} `additionalProperties:"true"`

	Place          string `json:"place,omitempty" doc:"topic/partition/offset of the first record, for dismiss; absent if the topic name is unknown"`
	Topic          string `json:"topic,omitempty"`
	TopicID        string `json:"topicId" format:"uuid"`
	Partition      int32  `json:"partition"`
	From           string `json:"from" doc:"first offset in the gap"`
	To             string `json:"to" doc:"first offset after the gap; less than from if the log was truncated"`
	Kind           string `json:"kind" enum:"log_start,epoch,no_output,skip,retired" doc:"cause; skip and retired come from operator commands"`
	State          string `json:"state" enum:"open,dismissed,known" doc:"known: created by an operator command"`
	Note           string `json:"note,omitempty"`
	FoundAt        Time   `json:"foundAt"`
	AcknowledgedAt *Time  `json:"acknowledgedAt,omitempty"`
	Action         string `json:"action,omitempty" doc:"ID of the audit event that dismissed the gap"`
}

// GapPage is a response of GET /v1/gaps.
type GapPage struct {
	_ struct{} `additionalProperties:"true"`

	Items []Gap   `json:"items" nullable:"false" doc:"newest first"`
	Next  *string `json:"next" nullable:"true"`
}

// Action is an audit event: who did what to the ledger, and why.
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
	Detail json.RawMessage `json:"detail" doc:"an object whose fields depend on kind"`
}

// Outcome is "done", unless the detail says that the action has failed or only started.
func (a *Action) Outcome() string {
	detail := struct{ Outcome string }{"done"}
	_ = json.Unmarshal(a.Detail, &detail) // older events have none
	return detail.Outcome
}

// ActionPage is a response of GET /v1/actions.
type ActionPage struct {
	_ struct{} `additionalProperties:"true"`

	Items []Action `json:"items" nullable:"false" doc:"newest first"`
	Next  *string  `json:"next" nullable:"true"`
}

// DismissRequest is the body of POST /v1/dismiss.
type DismissRequest struct {
	Places []string `json:"places" minItems:"1" maxItems:"100" nullable:"false" doc:"topic/partition/offset of raw records, or of output records if the server reads Kafka; api:client/attempt for API requests. A raw topic's ID may replace its name"`
	Reason string   `json:"reason" minLength:"1" maxLength:"1000" pattern:"^[^\\x00-\\x1f\\x7f]*$" example:"partner informed" doc:"why you are doing this, for the audit log"`
	DryRun bool     `json:"dryRun,omitempty" nullable:"true" doc:"report the result without writing anything"`

	ExpectState string `json:"expectState,omitempty" nullable:"true" enum:"open,dismissed,released,redriven,none" doc:"the state in which the caller saw each item; if it has changed, the result is action.stale"`

	UnchangedSince string `json:"unchangedSince,omitempty" nullable:"true" format:"date-time" doc:"when the caller looked, from GET /v1/review/time. If somebody else has rejected a delivery of the message since, the result is action.stale"`
}

// DismissResult is the result for one record address.
type DismissResult struct {
	_ struct{} `additionalProperties:"true"`

	Place   string   `json:"place"`
	State   string   `json:"state,omitempty" enum:"dismissed,open" doc:"dismissed: by this or an earlier request. open: dry run"`
	Action  string   `json:"action,omitempty" doc:"ID of the audit event; unchanged on retry"`
	What    string   `json:"what,omitempty" enum:"drift,dead_letter,gap"`
	Scope   string   `json:"scope,omitempty"`
	Key     string   `json:"key,omitempty"`
	Problem *Problem `json:"problem,omitempty"`
}

// DismissResponse has one result per address, in request order.
type DismissResponse struct {
	_ struct{} `additionalProperties:"true"`

	Action string          `json:"action,omitempty" doc:"ID of the audit event, if all items share one"`
	Items  []DismissResult `json:"items" nullable:"false"`
}

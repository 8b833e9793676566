package client

import (
	"fmt"
	"strings"
)

// Problem is an error as callers see it (RFC 9457).
type Problem struct {
	_ struct{} `additionalProperties:"true"`

	Type   string       `json:"type" format:"uri" doc:"urn:dedup-ledger:problem:<code>"`
	Title  string       `json:"title" doc:"the same for all problems of a code"`
	Status int          `json:"status" doc:"the HTTP status; of an item of a batch the one it would have alone"`
	Code   string       `json:"code" doc:"closed list; never changes"`
	Detail string       `json:"detail,omitempty" doc:"of this problem, for people"`
	Errors []FieldError `json:"errors,omitempty" nullable:"false" doc:"each member that is wrong"`
}

// FieldError is one member of a request that is wrong.
type FieldError struct {
	_ struct{} `additionalProperties:"true"`

	Location string `json:"location" doc:"body.items[3].ttlSeconds, query.scope, header.Idempotency-Key"`
	Message  string `json:"message" doc:"what is allowed"`
	Value    any    `json:"value,omitempty" doc:"what was sent, at most 100 characters; never a payload"`
}

func (p *Problem) Error() string { return fmt.Sprintf("%s: %s", p.Code, p.Detail) }

// Error is an answer that is none: the API's problem, as it worded it.
type Error struct {
	Problem
	Server    string
	RequestID string
}

// Error is one line, with each member that is wrong.
func (r *Error) Error() string {
	text := r.Code + ": " + r.Title
	if r.Code == "" {
		text = fmt.Sprintf("%s answered with HTTP status %d, and not as the API does", r.Server, r.Status)
	}
	if r.Detail != "" {
		text += ": " + r.Detail
	}
	if len(r.Errors) > 1 || len(r.Errors) == 1 && !strings.Contains(r.Detail, r.Errors[0].Message) {
		for _, f := range r.Errors {
			text += "; " + f.Location + ": " + f.Message
		}
	}
	return text
}

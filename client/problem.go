package client

import (
	"fmt"
	"strings"
	"time"
)

// Problem is the body of an error response (RFC 9457).
type Problem struct {
	_ struct{} `additionalProperties:"true"`

	Type   string       `json:"type" format:"uri" doc:"urn:dedup-ledger:problem:<code>"`
	Title  string       `json:"title" doc:"fixed summary of the code"`
	Status int          `json:"status" doc:"HTTP status; for a batch item, the status it would get as a single request"`
	Code   string       `json:"code" doc:"stable, machine-readable code"`
	Detail string       `json:"detail,omitempty" doc:"human-readable description of this occurrence"`
	Errors []FieldError `json:"errors,omitempty" nullable:"false" doc:"the invalid fields"`
}

// FieldError describes one invalid field of a request.
type FieldError struct {
	_ struct{} `additionalProperties:"true"`

	Location string `json:"location" doc:"body.items[3].ttlSeconds, query.scope, header.Idempotency-Key"`
	Message  string `json:"message" doc:"what is allowed"`
	Value    any    `json:"value,omitempty" doc:"the value sent, truncated to 100 characters; never a payload"`
}

func (p *Problem) Error() string { return fmt.Sprintf("%s: %s", p.Code, p.Detail) }

// Error is an HTTP error response. Code is empty if it did not come from the API.
type Error struct {
	Problem
	Server    string
	RequestID string
	// RetryAfter is the wait that the server asked for, if any.
	RetryAfter time.Duration
}

// Error returns one line that includes every invalid field.
func (r *Error) Error() string {
	text := r.Code + ": " + r.Title
	if r.Code == "" {
		text = fmt.Sprintf("%s returned HTTP status %d without an API error body", r.Server, r.Status)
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

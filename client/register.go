package client

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/google/uuid"
)

// CheckRequest is the body of a call, for the document. It is read by readItem.
type CheckRequest struct {
	Scope         string  `json:"scope" pattern:"^([A-Za-z0-9._-]{1,40}:)?[A-Za-z0-9._-]{1,40}$" example:"acme:as4" doc:"tenant:flow, or the flow alone with a token of one tenant or a default tenant"`
	Key           string  `json:"key" minLength:"1" maxLength:"4096" pattern:"[^ \\t\\r\\n]" example:"5f6b1c1e-0a52-4f0e-9c1d-77aa@c2.example" doc:"the message's dedup key, at most 4096 bytes of UTF-8; taken as it is if it is canonical, else it becomes hdr:<encoded>"`
	PayloadSHA256 string  `json:"payloadSha256" pattern:"^[0-9a-f]{64}$" example:"41ab09c2d5e6f7a8b9c0d1e2f3a4b5c6d7e8f9a0b1c2d3e4f5a6b7c8d9e0f1a2" doc:"SHA-256 of the raw bytes"`
	TTLSeconds    *int64  `json:"ttlSeconds,omitempty" nullable:"true" minimum:"1" maximum:"34560000" doc:"window from now on, at most the flow's ttl_max; only a NEW uses it"`
	SourceService *string `json:"sourceService,omitempty" nullable:"true" minLength:"1" maxLength:"40" pattern:"^[^\\x00-\\x1f\\x7f]*$" doc:"shown to auditors"`
	Attempt       *string `json:"attempt,omitempty" nullable:"true" minLength:"1" maxLength:"200" pattern:"^[^\\x00-\\x1f\\x7f]*$" example:"sqs:8f0c" doc:"name of the delivery, the same when it is repeated: then the answer is the same. Or the header Idempotency-Key"`
	Durability    *string `json:"durability,omitempty" nullable:"true" enum:"strict,fast" doc:"may only be stricter than the flow's"`
	Fresh         *bool   `json:"fresh,omitempty" nullable:"true" doc:"ask PostgreSQL, whatever Redis knows"`
}

// Verdict is the answer to one question. The first four members are the oldest
// contract and stay as they are.
type Verdict struct {
	_ struct{} `additionalProperties:"true"`

	Status           string    `json:"status" enum:"NEW,SEEN" doc:"NEW: go on with the message. SEEN: it was here before"`
	RetryCount       int64     `json:"retryCount" doc:"repeats including this one"`
	PayloadHashDrift bool      `json:"payloadHashDrift" doc:"SEEN, but the payload differs from the first one's"`
	FirstSeenAt      Time      `json:"firstSeenAt"`
	FirstSHA256      string    `json:"firstPayloadSha256,omitempty" pattern:"^[0-9a-f]{64}$" doc:"where it differs from the one sent"`
	Reason           string    `json:"reason,omitempty" doc:"closed code, as hash.not_comparable"`
	ID               uuid.UUID `json:"id" format:"uuid" doc:"dedup-id of the first one, an idempotency key for what follows"`
	Scope            string    `json:"scope" doc:"tenant:flow"`
	LedgerScope      string    `json:"ledgerScope,omitempty" doc:"where the key is unique, if a namespace makes it another one"`
	Key              string    `json:"key" doc:"canonical"`
	ExpiresAt        Time      `json:"expiresAt" doc:"end of the window"`
	AnsweredBy       string    `json:"answeredBy" enum:"hot,cold" doc:"hot: Redis knew it. cold: PostgreSQL was asked"`
	SameAttempt      bool      `json:"sameAttempt" doc:"this attempt was answered before: the answer is that one"`
}

// BatchRequest is the body of a batch, for the document.
type BatchRequest struct {
	Items []CheckRequest `json:"items" nullable:"false" doc:"at most http.batch_limit (1000)"`
}

// BatchResponse has one outcome per item, in order.
type BatchResponse struct {
	_ struct{} `additionalProperties:"true"`

	Results []BatchResult `json:"results" nullable:"false" doc:"in the order of the items: each a verdict, or the problem that it would be alone"`
}

// BatchResult is a verdict or a problem.
type BatchResult struct {
	Verdict *Verdict
	Problem *Problem
}

// WithdrawRequest is the body of a withdrawal, for the document.
type WithdrawRequest struct {
	Scope   string `json:"scope" pattern:"^([A-Za-z0-9._-]{1,40}:)?[A-Za-z0-9._-]{1,40}$" example:"acme:as4" doc:"as it was registered"`
	Key     string `json:"key" minLength:"1" maxLength:"4096" pattern:"[^ \\t\\r\\n]" doc:"as it was registered, or canonical"`
	Attempt string `json:"attempt,omitempty" nullable:"true" minLength:"1" maxLength:"200" pattern:"^[^\\x00-\\x1f\\x7f]*$" doc:"that was told NEW. Or the header Idempotency-Key"`
}

// Withdrawal is the row that was closed.
type Withdrawal struct {
	_ struct{} `additionalProperties:"true"`

	ID          uuid.UUID `json:"id" format:"uuid" doc:"as the verdict had it"`
	Scope       string    `json:"scope" doc:"tenant:flow"`
	Key         string    `json:"key" doc:"canonical"`
	FirstSeenAt Time      `json:"firstSeenAt"`
	ExpiresAt   Time      `json:"expiresAt" doc:"when the window would have ended"`
	RetryCount  int64     `json:"retryCount" doc:"repeats that were SEEN meanwhile: they are not made NEW"`
}

// MarshalJSON writes the one or the other, as it would be alone.
func (o BatchResult) MarshalJSON() ([]byte, error) {
	if o.Problem != nil {
		return json.Marshal(o.Problem)
	}
	return json.Marshal(o.Verdict)
}

// UnmarshalJSON sets Problem if the object has a code, and Verdict otherwise.
func (o *BatchResult) UnmarshalJSON(text []byte) error {
	var probe struct {
		Code string `json:"code"`
	}
	if err := json.Unmarshal(text, &probe); err != nil {
		return err
	}
	*o = BatchResult{}
	if probe.Code != "" {
		return json.Unmarshal(text, &o.Problem)
	}
	o.Verdict = &Verdict{}
	if err := json.Unmarshal(text, o.Verdict); err != nil {
		return err
	}
	return o.Verdict.Validate()
}

// Values of Verdict.Status.
const (
	StatusNew  = "NEW"
	StatusSeen = "SEEN"
)

// Validate rejects a status other than NEW and SEEN, so that unrelated JSON from a proxy
// is never mistaken for a duplicate.
func (v *Verdict) Validate() error {
	if v.Status != StatusNew && v.Status != StatusSeen {
		return fmt.Errorf("%q is no verdict", v.Status)
	}
	return nil
}

// CheckAndRegister registers a message unless its key is known. After an error the
// outcome may be unknown: retry with the same Attempt.
func (c *Client) CheckAndRegister(ctx context.Context, req *CheckRequest) (*Verdict, error) {
	var v Verdict
	if err := c.Post(ctx, "/v1/check-and-register", req, &v); err != nil {
		return nil, err
	}
	if err := v.Validate(); err != nil {
		return nil, err
	}
	return &v, nil
}

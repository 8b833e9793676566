package client

import (
	"encoding/json"
	"fmt"

	"github.com/google/uuid"
)

// CheckRequest is the body of POST /v1/check-and-register.
type CheckRequest struct {
	Scope         string  `json:"scope" pattern:"^([A-Za-z0-9._-]{1,40}:)?[A-Za-z0-9._-]{1,40}$" example:"acme:as4" doc:"tenant:flow; the tenant is optional with a single-tenant token or a default tenant"`
	Key           string  `json:"key" minLength:"1" maxLength:"4096" pattern:"[^ \\t\\r\\n]" example:"5f6b1c1e-0a52-4f0e-9c1d-77aa@c2.example" doc:"dedup key, at most 4096 bytes of UTF-8; a non-canonical key becomes hdr:<encoded>"`
	PayloadSHA256 string  `json:"payloadSha256" pattern:"^[0-9a-fA-F]{64}$" example:"41ab09c2d5e6f7a8b9c0d1e2f3a4b5c6d7e8f9a0b1c2d3e4f5a6b7c8d9e0f1a2" doc:"SHA-256 of the raw bytes"`
	TTLSeconds    *int64  `json:"ttlSeconds,omitempty" nullable:"true" minimum:"1" maximum:"34560000" doc:"window length, at most the flow's ttl_max; applies only to a NEW"`
	SourceService *string `json:"sourceService,omitempty" nullable:"true" minLength:"1" maxLength:"40" pattern:"^[^\\x00-\\x1f\\x7f]*$" doc:"name of the calling service, shown to auditors"`
	Attempt       *string `json:"attempt,omitempty" nullable:"true" minLength:"1" maxLength:"200" pattern:"^[^\\x00-\\x1f\\x7f]*$" example:"sqs:8f0c" doc:"stable ID of the delivery; a retry with the same attempt gets the same verdict. Alternative: the Idempotency-Key header"`
	Durability    *string `json:"durability,omitempty" nullable:"true" enum:"strict,fast" doc:"strict, or the flow's own durability"`
	Fresh         *bool   `json:"fresh,omitempty" nullable:"true" doc:"bypass the Redis cache"`
}

// Verdict says whether a message was seen before.
type Verdict struct {
	_ struct{} `additionalProperties:"true"`

	Status           string    `json:"status" enum:"NEW,SEEN" doc:"NEW: process the message. SEEN: it is a duplicate"`
	RetryCount       int64     `json:"retryCount" doc:"number of duplicates, including this one"`
	PayloadHashDrift bool      `json:"payloadHashDrift" doc:"SEEN, but the payload differs from the original"`
	FirstSeenAt      Time      `json:"firstSeenAt"`
	FirstSHA256      string    `json:"firstPayloadSha256,omitempty" pattern:"^[0-9a-f]{64}$" doc:"hash of the original, if it differs from the one sent"`
	Reason           string    `json:"reason,omitempty" doc:"reason code, such as hash.not_comparable"`
	ID               uuid.UUID `json:"id" format:"uuid" doc:"dedup-id of the original, or of a new version; usable as a downstream idempotency key"`
	Scope            string    `json:"scope" doc:"tenant:flow"`
	LedgerScope      string    `json:"ledgerScope,omitempty" doc:"scope in which the key is unique; present if the flow uses a namespace"`
	Key              string    `json:"key" doc:"canonical key"`
	ExpiresAt        Time      `json:"expiresAt" doc:"end of the window"`
	AnsweredBy       string    `json:"answeredBy" enum:"hot,cold" doc:"hot: Redis. cold: PostgreSQL"`
	SameAttempt      bool      `json:"sameAttempt" doc:"this attempt was decided before, and this is the same verdict"`

	Process   *bool     `json:"process,omitempty" doc:"of a document: the filter would pass it, because it is new or a new version. Go by this, not by status"`
	VersionOf uuid.UUID `json:"versionOf,omitzero" format:"uuid" doc:"of a new version: the first version's id, as in the header dedup-version-of"`
	Facts     Facts     `json:"facts,omitzero" doc:"of a document under the preset: what it is"`
}

// Facts say what a document is, like the headers dedup-format to dedup-member. An unknown fact is absent.
type Facts struct {
	_ struct{} `additionalProperties:"true"`

	Format   string `json:"format,omitempty" doc:"such as edifact, ubl or cii"`
	Type     string `json:"type,omitempty" doc:"such as INVOIC, CreditNote or a declared type; percent-encoded"`
	Partner  string `json:"partner,omitempty" doc:"as in the review queue"`
	Number   string `json:"number,omitempty" doc:"the document's own number, percent-encoded"`
	Wrappers string `json:"wrappers,omitempty" doc:"around the document, from the outside in and separated by commas"`
	Member   string `json:"member,omitempty" doc:"the path of its file in those wrappers, percent-encoded"`
}

// BatchRequest is the body of POST /v1/check-and-register/batch.
type BatchRequest struct {
	Items []CheckRequest `json:"items" nullable:"false" doc:"at most http.batch_limit (1000)"`
}

// BatchResponse has one outcome per item, in order.
type BatchResponse struct {
	_ struct{} `additionalProperties:"true"`

	Results []BatchResult `json:"results" nullable:"false" doc:"a verdict or a problem for each item, in request order"`
}

// BatchResult is a verdict or a problem.
type BatchResult struct {
	Verdict *Verdict
	Problem *Problem
}

// WithdrawRequest is the body of POST /v1/withdraw.
type WithdrawRequest struct {
	Scope   string `json:"scope" pattern:"^([A-Za-z0-9._-]{1,40}:)?[A-Za-z0-9._-]{1,40}$" example:"acme:as4" doc:"scope of the registration"`
	Key     string `json:"key" minLength:"1" maxLength:"4096" pattern:"[^ \\t\\r\\n]" doc:"the key as sent, or its canonical form"`
	Attempt string `json:"attempt,omitempty" nullable:"true" minLength:"1" maxLength:"200" pattern:"^[^\\x00-\\x1f\\x7f]*$" doc:"the attempt that got NEW. Alternative: the Idempotency-Key header"`
}

// Withdrawal is the row that was closed.
type Withdrawal struct {
	_ struct{} `additionalProperties:"true"`

	ID          uuid.UUID `json:"id" format:"uuid" doc:"id from the verdict on a key"`
	Scope       string    `json:"scope" doc:"tenant:flow"`
	Key         string    `json:"key" doc:"canonical key"`
	FirstSeenAt Time      `json:"firstSeenAt"`
	ExpiresAt   Time      `json:"expiresAt" doc:"when the window would have ended"`
	RetryCount  int64     `json:"retryCount" doc:"duplicates seen before the withdrawal; they stay SEEN"`
}

// MarshalJSON encodes whichever field is set.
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
		return fmt.Errorf("%q is not a verdict", v.Status)
	}
	return nil
}

package client

import (
	"cmp"
	"context"
	"errors"

	"github.com/google/uuid"
)

// DocumentRequest is the other body of POST /v1/check-and-register. The server finds the key and
// the hash as the filter does.
type DocumentRequest struct {
	Scope         string            `json:"scope" pattern:"^([A-Za-z0-9._-]{1,40}:)?[A-Za-z0-9._-]{1,40}$" example:"acme:rest" doc:"tenant:flow"`
	Topic         string            `json:"topic,omitempty" nullable:"true" maxLength:"249" pattern:"^[A-Za-z0-9._-]*$" doc:"the raw topic that its Kafka record would have; an entry in topics.ids then says where the ID is"`
	Document      []byte            `json:"document" pattern:"^([A-Za-z0-9+/]{4})*([A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$" doc:"one message as it arrived, in base64"`
	Headers       map[string]string `json:"headers,omitempty" maxProperties:"64" doc:"the headers that its Kafka record would have, such as dedup-key"`
	Sender        string            `json:"sender,omitempty" nullable:"true" maxLength:"200" pattern:"^[^\\x00-\\x1f\\x7f]*$" doc:"who sent it, as in the header dedup-sender"`
	SourceService string            `json:"sourceService,omitempty" nullable:"true" minLength:"1" maxLength:"40" pattern:"^[^\\x00-\\x1f\\x7f]*$" doc:"as with a key"`
	Attempt       string            `json:"attempt,omitempty" nullable:"true" minLength:"1" maxLength:"200" pattern:"^[^\\x00-\\x1f\\x7f]*$" doc:"as with a key"`
	Fresh         bool              `json:"fresh,omitempty" nullable:"true" doc:"has no effect: PostgreSQL judges every document"`
}

// CheckDocument is [Client.CheckAndRegister] for a document. Process it if *Verdict.Process is true.
func (c *Client) CheckDocument(ctx context.Context, req *DocumentRequest) (v *Verdict, err error) {
	body := *req
	if body.Attempt = cmp.Or(body.Attempt, uuid.NewString()); body.Document == nil {
		body.Document = []byte{} // null would mean a request with a key
	}
	err = c.retry(ctx, func() (err error) {
		v, err = c.CheckDocumentOnce(ctx, &body)
		return err
	})
	return v, err
}

// CheckDocumentOnce is one try of CheckDocument. It adds no Attempt.
func (c *Client) CheckDocumentOnce(ctx context.Context, req *DocumentRequest) (*Verdict, error) {
	var v Verdict
	if err := c.postOnce(ctx, "/v1/check-and-register", req, &v); err != nil {
		return nil, err
	}
	if v.Validate() != nil || v.Process == nil {
		return nil, errors.New("the response is not the verdict on a document")
	}
	return &v, nil
}

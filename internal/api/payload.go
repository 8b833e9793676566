package api

import (
	"context"
	"encoding/hex"
	"fmt"
	"net/http"
	"strconv"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/api/auth"
	"dedupledger/ledger"
	"dedupledger/topics"
)

type payloadInput struct {
	Place string `query:"place" required:"true" minLength:"1" maxLength:"600" example:"duplicates/3/1290" doc:"topic/partition/offset of a raw or output record"`
}

// payloadOutput carries untrusted bytes. Its headers stop browsers from sniffing or running
// them.
type payloadOutput struct {
	ContentType string `header:"Content-Type"`
	Disposition string `header:"Content-Disposition"`
	Sniff       string `header:"X-Content-Type-Options"`
	Policy      string `header:"Content-Security-Policy"`
	Cache       string `header:"Cache-Control"`
	Action      string `header:"X-Action-Id" doc:"ID of the audit event"`
	SHA256      string `header:"X-Payload-Sha256" doc:"SHA-256 of the response body"`
	Body        []byte
}

const octets = "application/octet-stream"

func (s *server) payloadRoute() {
	handle(s, &huma.Operation{
		OperationID: "payload", Method: http.MethodGet, Path: "/v1/sightings/payload",
		Summary: "Download a record's original payload",
		Description: "If the output record omits the payload, the server reads the raw record and verifies its SHA-256. " +
			"Each download is recorded as an audit event of kind payload.",
	}, auth.RolePayload, s.payload, http.StatusNotFound, http.StatusGone, http.StatusUnprocessableEntity)
	ok := s.api.OpenAPI().Paths["/v1/sightings/payload"].Get.Responses["200"]
	ok.Content = map[string]*huma.MediaType{octets: {Schema: &huma.Schema{Type: huma.TypeString, Format: "binary"}}}
}

func (s *server) payload(ctx context.Context, in *payloadInput) (*payloadOutput, error) {
	out, problem := s.download(ctx, in.Place)
	s.countAction(ActPayload, problem)
	if problem != nil {
		return nil, problem
	}
	return out, nil
}

func (s *server) download(ctx context.Context, text string) (*payloadOutput, *Problem) {
	c := clientOf(ctx)
	p, err := topics.ParseRecordAddress(text)
	if err != nil {
		return nil, invalidValue(client.CodeQueryMalformed, "query.place", "must be topic/partition/offset", text)
	}
	var problem *Problem
	if p.Topic, problem = s.resolve(ctx, p); problem != nil {
		return nil, problem
	}
	b, err := s.inspector.Payload(ctx, c, p)
	if err != nil {
		return nil, s.inspectProblem(ctx, err)
	}
	sum := hex.EncodeToString(b.SHA256[:])
	// Write the audit event before sending any bytes.
	id, err := s.cfg.Record.Record(ctx, b.Key, &ledger.Action{
		Actor: actor(c), Kind: ActPayload, Place: text, Reason: "read by " + c.Name,
		Detail: map[string]any{"from": b.From.String(), "sha256": sum, "bytes": len(b.Value)},
	})
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	return &payloadOutput{
		ContentType: octets, Sniff: "nosniff", Policy: "default-src 'none'; sandbox", Cache: "no-store",
		// Topic names contain nothing that needs escaping.
		Disposition: fmt.Sprintf(`attachment; filename="%s-%d-%d.bin"`, p.Topic, p.Partition, p.Offset),
		Action:      strconv.FormatInt(id, 10), SHA256: sum, Body: b.Value,
	}, nil
}

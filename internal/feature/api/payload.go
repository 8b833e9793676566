package api

import (
	"context"
	"encoding/hex"
	"net/http"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/feature/audit/explain"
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
		OperationID: "payload", Method: http.MethodGet, Path: "/v1/sightings/payload", Middlewares: s.readsRecords(s.work.downloads),
		Summary: "Download a record's original payload",
		Description: "If the record has expired or omits the payload, the server reads another record of the message with the same SHA-256. " +
			"Each download is recorded as an audit event of kind payload.",
	}, auth.RolePayload, s.payload, http.StatusNotFound, http.StatusGone, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
	ok := s.api.OpenAPI().Paths["/v1/sightings/payload"].Get.Responses["200"]
	ok.Content = map[string]*huma.MediaType{octets: {Schema: &huma.Schema{Type: huma.TypeString, Format: "binary"}}}
}

func (s *server) payload(ctx context.Context, in *payloadInput) (*payloadOutput, error) {
	b, id, problem := s.readPayload(ctx, in.Place, ledger.Key{})
	if problem != nil {
		return nil, problem
	}
	return &payloadOutput{
		ContentType: octets, Sniff: "nosniff", Policy: "default-src 'none'; sandbox", Cache: "no-store",
		// A valid address contains nothing that needs escaping.
		Disposition: `attachment; filename="` + strings.ReplaceAll(in.Place, "/", "-") + `.bin"`,
		Action:      strconv.FormatInt(id, 10), SHA256: hex.EncodeToString(b.SHA256[:]), Body: b.Value,
	}, nil
}

// readPayload returns the payload at an address, and the ID of its audit event.
func (s *server) readPayload(ctx context.Context, place string, likely ledger.Key) (*explain.Payload, int64, *Problem) {
	b, problem := s.payloadAt(ctx, place, likely)
	if problem != nil {
		s.countAction(ActPayload, problem)
		return nil, 0, problem
	}
	id, problem := s.auditPayload(ctx, place, b)
	if problem != nil {
		return nil, 0, problem
	}
	return b, id, nil
}

func (s *server) payloadAt(ctx context.Context, place string, likely ledger.Key) (*explain.Payload, *Problem) {
	p, err := topics.ParseRecordAddress(place)
	if err != nil {
		return nil, invalidValue(client.CodeQueryMalformed, "query.place", "must be topic/partition/offset", place)
	}
	var problem *Problem
	if p.Topic, problem = s.resolve(ctx, p); problem != nil {
		return nil, problem
	}
	b, err := s.inspector.Payload(ctx, clientOf(ctx), p, likely)
	if err != nil {
		return nil, s.inspectProblem(ctx, err)
	}
	return b, nil
}

// auditPayload must succeed before any part of a payload is sent.
func (s *server) auditPayload(ctx context.Context, place string, b *explain.Payload) (id int64, problem *Problem) {
	c := clientOf(ctx)
	id, err := s.cfg.Record.Record(ctx, b.Key, &ledger.Action{
		Actor: actor(c), Kind: ActPayload, Target: place, Reason: "read by " + c.Name,
		Detail: map[string]any{"from": b.From.String(), "sha256": hex.EncodeToString(b.SHA256[:]), "bytes": len(b.Value)},
	})
	if err != nil {
		problem = s.queryProblem(ctx, err)
	}
	s.countAction(ActPayload, problem)
	return id, problem
}

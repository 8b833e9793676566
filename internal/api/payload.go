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
	Place string `query:"place" required:"true" minLength:"1" maxLength:"600" example:"duplicates/3/1290" doc:"topic/partition/offset of a copy in duplicates, dead-letter or clean, or of a raw record"`
}

// payloadOutput is somebody else's message: a browser must neither guess what it is nor
// run it.
type payloadOutput struct {
	ContentType string `header:"Content-Type"`
	Disposition string `header:"Content-Disposition"`
	Sniff       string `header:"X-Content-Type-Options"`
	Policy      string `header:"Content-Security-Policy"`
	Cache       string `header:"Cache-Control"`
	Action      string `header:"X-Action-Id" doc:"id of the act"`
	SHA256      string `header:"X-Payload-Sha256" doc:"of the bytes"`
	Body        []byte
}

const octets = "application/octet-stream"

func (s *server) payloadRoute() {
	handle(s, &huma.Operation{
		OperationID: "payload", Method: http.MethodGet, Path: "/v1/sightings/payload",
		Summary: "The bytes of a record, as they came",
		Description: "From the copy that is named, or where that has left them out from the raw record, if it is the same one still: told by the SHA-256. " +
			"Each reading is recorded as an act (payload).",
	}, auth.RolePayload, s.payload, http.StatusNotFound, http.StatusGone, http.StatusUnprocessableEntity)
	ok := s.api.OpenAPI().Paths["/v1/sightings/payload"].Get.Responses["200"]
	ok.Content = map[string]*huma.MediaType{octets: {Schema: &huma.Schema{Type: huma.TypeString, Format: "binary"}}}
}

func (s *server) payload(ctx context.Context, in *payloadInput) (*payloadOutput, error) {
	out, problem := s.handOut(ctx, in.Place)
	s.acted(ActPayload, problem)
	if problem != nil {
		return nil, problem
	}
	return out, nil
}

func (s *server) handOut(ctx context.Context, text string) (*payloadOutput, *Problem) {
	c := clientOf(ctx)
	p, err := topics.ParsePlace(text)
	if err != nil {
		return nil, faultyValue(client.CodeQueryMalformed, "query.place", "write topic/partition/offset", text)
	}
	b, err := s.inspector.Payload(ctx, c, p)
	if err != nil {
		return nil, s.inspectProblem(ctx, err)
	}
	sum := hex.EncodeToString(b.SHA256[:])
	// What is not recorded is not handed out.
	id, err := s.cfg.Record.Record(ctx, b.Key, &ledger.Action{
		Actor: actor(c), Kind: ActPayload, Place: text, Reason: "read by " + c.Name,
		Detail: map[string]any{"from": b.From.String(), "sha256": sum, "bytes": len(b.Value)},
	})
	if err != nil {
		return nil, s.askProblem(ctx, err)
	}
	return &payloadOutput{
		ContentType: octets, Sniff: "nosniff", Policy: "default-src 'none'; sandbox", Cache: "no-store",
		// A topic's name has letters, digits and . _ - alone: nothing to quote.
		Disposition: fmt.Sprintf(`attachment; filename="%s-%d-%d.bin"`, p.Topic, p.Partition, p.Offset),
		Action:      strconv.FormatInt(id, 10), SHA256: sum, Body: b.Value,
	}, nil
}

package api

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/api/auth"
	"dedupledger/internal/diff"
	"dedupledger/topics"
)

type diffInput struct {
	Place    string `query:"place" required:"true" minLength:"1" maxLength:"600" example:"duplicates/3/1290" doc:"topic/partition/offset of a raw or output record"`
	Original string `query:"original" maxLength:"600" example:"raw-ingest.as2/3/7741" doc:"the record to compare it with"`
}

type diffOutput struct {
	Cache string `header:"Cache-Control"`
	Body  client.Diff
}

func (s *server) diffRoute() {
	handle(s, &huma.Operation{
		OperationID: "diff", Method: http.MethodGet, Path: "/v1/diff",
		Summary:     "Show a payload as lines, or compare two",
		Description: "EDI is split into segments; XML and JSON are indented. Each payload read is recorded as an audit event of kind payload.",
	}, auth.RolePayload, s.diff, http.StatusNotFound, http.StatusGone, http.StatusUnprocessableEntity)
}

func (s *server) diff(ctx context.Context, in *diffInput) (*diffOutput, error) {
	if _, err := topics.ParseRecordAddress(in.Original); in.Original != "" && err != nil {
		return nil, invalidValue(client.CodeQueryMalformed, "query.original", "must be topic/partition/offset", in.Original)
	}
	resent, err := s.payload(ctx, &payloadInput{Place: in.Place})
	if err != nil {
		return nil, err
	}
	d := client.Diff{Copy: client.DiffPayload{SHA256: resent.SHA256, Size: len(resent.Body)}}
	var original *payloadOutput
	if in.Original != "" {
		original, err = s.payload(ctx, &payloadInput{Place: in.Original})
	}
	if original != nil {
		d.Original = &client.DiffPayload{SHA256: original.SHA256, Size: len(original.Body)}
		d.Rows, d.Notes = diff.Compare(original.Body, resent.Body)
	} else {
		d.Rows, d.Notes = diff.Show(resent.Body)
	}
	if err != nil { // windows outlast retention, so the copy alone is still worth showing
		d.Notes = append(d.Notes, "The original is not available. "+s.asProblem(ctx, err).Detail)
	}
	if d.Rows == nil {
		d.Rows = []client.DiffRow{}
	}
	return &diffOutput{Cache: "no-store", Body: d}, nil
}

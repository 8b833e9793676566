package api

import (
	"context"
	"encoding/hex"
	"errors"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/feature/audit/explain"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/internal/keys/diff"
	"dedupledger/ledger"
	"dedupledger/topics"
)

type diffInput struct {
	Place    string `query:"place" required:"true" minLength:"1" maxLength:"600" example:"duplicates/3/1290" doc:"topic/partition/offset of a raw or output record"`
	Original string `query:"original" maxLength:"600" example:"raw-ingest.as2/3/7741" doc:"the record to compare it with, or auto for the original that it duplicates"`
}

type diffOutput struct {
	Cache string `header:"Cache-Control"`
	Body  client.Diff
}

func (s *server) diffRoute() {
	handle(s, &huma.Operation{
		OperationID: "diff", Method: http.MethodGet, Path: "/v1/diff", Middlewares: s.readsRecords(s.work.requests),
		Summary:     "Show a payload as lines, or compare two",
		Description: "A comparison lists the changed fields, and then the lines. EDI is split into segments; XML and JSON are indented. An expired raw record is read from the output topics and verified by its hash. Each payload read is recorded as an audit event of kind payload.",
	}, auth.RolePayload, s.diff, http.StatusNotFound, http.StatusGone, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
}

func (s *server) diff(ctx context.Context, in *diffInput) (*diffOutput, error) {
	if _, err := topics.ParseRecordAddress(in.Original); in.Original != "" && in.Original != client.DiffAuto && err != nil {
		return nil, invalidValue(client.CodeQueryMalformed, "query.original", "must be topic/partition/offset or auto", in.Original)
	}
	resent, _, problem := s.readPayload(ctx, in.Place, ledger.Key{})
	if problem != nil {
		return nil, problem
	}
	d := client.Diff{Copy: diffPayload(resent)}
	first, second := (*diff.Document)(nil), s.open(ctx, resent)
	var imported *explain.ImportedError
	if in.Original != "" {
		var original *explain.Payload
		if original, imported, problem = s.original(ctx, in.Original, resent); original != nil {
			d.Original = new(diffPayload(original))
			first = s.open(ctx, original)
		}
	}
	if err := records.TakeTurn(ctx); err != nil { // 1 MiB of text can have a million lines
		return nil, payloadsBusy()
	}
	var result diff.Result
	if first != nil {
		result = diff.Compare(first, second)
		d.Summary, d.Changes, d.ChangeCount, d.BankAccount = result.Summary(), result.Changes, result.ChangeCount, result.Bank
	} else {
		result = diff.Show(second)
	}
	d.Rows, d.Notes, d.Incomplete = append([]client.DiffRow{}, result.Rows...), result.Notes, result.Incomplete
	if imported != nil {
		d.BankAccount = second.CheckAccounts(imported.Accounts)
		d.Summary = strings.TrimSpace(explain.Account(d.BankAccount) + " " + imported.Error())
		d.Notes = append(d.Notes, d.Summary+" To see what has changed, run: dedup diff "+in.Place+" FILE")
		d.Incomplete = true
	}
	if problem != nil { // windows outlast retention, so the copy alone is still worth showing
		d.BankAccount = second.CheckAccounts("")
		missing := strings.TrimSpace("The original is not available. " + explain.Account(d.BankAccount))
		d.Notes = append(d.Notes, missing+" "+problem.Detail)
		d.Incomplete = true
	}
	return &diffOutput{Cache: "no-store", Body: d}, nil
}

// open replaces a payload's value with its document, which is small enough to need no turn.
func (s *server) open(ctx context.Context, b *explain.Payload) *diff.Document {
	defer records.EndTurn(ctx)
	document := s.avro(ctx).Open(s.cfg.Flows.Set.Reader(b.Scope), b.Value)
	b.Value = nil
	return document
}

func (s *server) avro(ctx context.Context) diff.Avro {
	return func(payload []byte) []byte {
		if s.cfg.Avro == nil {
			return nil
		}
		return s.cfg.Avro(ctx, payload)
	}
}

// original returns one of three: the payload, what an import has kept of it, or why there is neither.
func (s *server) original(ctx context.Context, place string, resent *explain.Payload) (*explain.Payload, *explain.ImportedError, *Problem) {
	if place != client.DiffAuto {
		b, _, problem := s.readPayload(ctx, place, resent.Key)
		return b, nil, problem
	}

	b, err := s.inspector.Original(ctx, clientOf(ctx), resent)
	if imported, is := errors.AsType[*explain.ImportedError](err); is {
		return nil, imported, nil
	}
	if err != nil {
		return nil, nil, s.inspectProblem(ctx, err)
	}
	if _, problem := s.auditPayload(ctx, b.From.String(), b); problem != nil {
		return nil, nil, problem
	}
	return b, nil, nil
}

func diffPayload(b *explain.Payload) client.DiffPayload {
	return client.DiffPayload{SHA256: hex.EncodeToString(b.SHA256[:]), Size: len(b.Value), From: b.From.String()}
}

package api

import (
	"context"
	"net/http"
	"strconv"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/ledger"
)

type gapsInput struct {
	State string `query:"state" enum:"open" doc:"open: only gaps that await review"`
	SpanInput
	PageInput
}

func (s *server) gapsRoute() {
	handle(s, &huma.Operation{
		OperationID: "gaps", Method: http.MethodGet, Path: "/v1/gaps", Summary: "List offset ranges that will never get an output",
		Description: "Requires access to all tenants, because a raw partition holds records of many. There is no default time limit.",
	}, auth.RoleRead, s.gaps, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
}

func (s *server) gaps(ctx context.Context, in *gapsInput) (*output[client.GapPage], error) {
	c := clientOf(ctx)
	if !c.AllTenants() {
		return nil, newProblem(client.CodeScopeForbidden, "Listing gaps requires access to all tenants.")
	}
	span, problem := in.span()
	if problem != nil {
		return nil, problem
	}
	a, err := s.cfg.Ask.Gaps(ctx, &ledger.GapsQuery{Tenants: c, Open: in.State != "", Span: span, Page: in.page()})
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	return &output[client.GapPage]{client.GapPage{Items: convertAll(a.Items, gapOf), Next: next(a.Next)}}, nil
}

func gapOf(g *ledger.FoundGap) client.Gap {
	item := client.Gap{
		Topic: g.Topic, TopicID: g.Partition.Topic.String(), Partition: g.Partition.Partition,
		From: strconv.FormatInt(g.From.Offset, 10), To: strconv.FormatInt(g.To.Offset, 10),
		Kind: string(g.Kind), State: "known", Note: g.Note, FoundAt: client.Time(g.FoundAt), Action: idText(g.Action),
	}
	if g.Topic != "" {
		start := ledger.Origin{Ingress: ledger.IngressKafka, Topic: g.Partition.Topic, Partition: g.Partition.Partition, Offset: g.From.Offset}
		item.Place = placeOf(&start, g.Topic, g.NameReused)
	}
	switch {
	case g.Open():
		item.State = "open"
	case !g.AcknowledgedAt.IsZero():
		item.State = "dismissed"
		item.AcknowledgedAt = new(client.Time(g.AcknowledgedAt))
	}
	return item
}

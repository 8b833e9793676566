package api

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/feature/audit/evidence"
	"dedupledger/internal/feature/audit/explain"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
)

const (
	maxEvidenceEvents = 10 * ledger.MaxPage
	maxRedrives       = 20 // of one dead letter
	// evidenceTime is shared by all payloads of one page.
	evidenceTime = 30 * time.Second
)

type evidenceOutput struct {
	ContentType string `header:"Content-Type"`
	Sniff       string `header:"X-Content-Type-Options"`
	Policy      string `header:"Content-Security-Policy"`
	Cache       string `header:"Cache-Control"`
	Complete    string `header:"X-Evidence-Complete" doc:"false if the page lacks events, decisions or differences; it says which"`
	Body        []byte
}

func (s *server) evidenceRoute() {
	handle(s, &huma.Operation{
		OperationID: "evidence", Method: http.MethodGet, Path: "/v1/evidence", Middlewares: s.readsRecords(s.work.requests),
		Summary: "Get a message's history as a printable page",
		Description: "Takes the parameters of explain and returns one self-contained HTML file. " +
			"Its differences need the role payload as well; each payload read is recorded as an audit event.",
	}, auth.RoleRead, s.evidence, http.StatusNotFound, http.StatusGone, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
	ok := s.api.OpenAPI().Paths["/v1/evidence"].Get.Responses["200"]
	ok.Content = map[string]*huma.MediaType{"text/html": {Schema: &huma.Schema{Type: huma.TypeString}}}
}

func (s *server) evidence(ctx context.Context, in *explainInput) (*evidenceOutput, error) {
	c, ask := clientOf(ctx), s.querier(ctx, in.ArchiveInput, in.Scope)
	source, problem := s.evidenceSubject(ctx, in, ask)
	if records.EndTurn(ctx); problem != nil {
		return nil, problem
	}
	if err := s.loadEvents(ctx, ask, source); err != nil {
		return nil, ask.qualify(s.queryProblem(ctx, err))
	}
	if until := ask.purged(); until != nil {
		source.PurgedUntil = time.Time(*until)
	}
	for _, m := range ask.skipped() {
		source.Unsearched = append(source.Unsearched, m.Month)
	}
	reading, cancel := context.WithTimeout(ctx, evidenceTime)
	defer cancel()
	source.Reader, source.SeesReplays, source.Now, source.Avro = actor(c), c.AllTenants(), time.Now(), s.avro(reading)
	source.Rules = s.cfg.Flows.Set
	source.Content = func(a *explain.Arrival) ([]byte, string) { return s.evidenceContent(reading, a, source.Events) }
	source.File = func(e *ledger.Event) *split.Source { return s.inspector.SourceOf(reading, e) }
	html, complete, err := evidence.Write(source)
	return &evidenceOutput{
		ContentType: "text/html; charset=utf-8", Sniff: "nosniff", Policy: evidence.Policy + "; frame-ancestors 'none'", Cache: "no-store",
		Complete: strconv.FormatBool(complete), Body: html,
	}, err
}

// evidenceSubject finds the key. A record without one has only its own event.
func (s *server) evidenceSubject(ctx context.Context, in *explainInput, ask requestQuerier) (*evidence.Source, *Problem) {
	if problem := in.check(); problem != nil {
		return nil, problem
	}
	if in.Place == "" {
		key, problem := s.messageKey(ctx, ask, in.Scope, in.Key)
		return &evidence.Source{Scope: key.Scope, Key: key.Key}, problem
	}
	report, problem := s.inspect(ctx, in, ask)
	if problem != nil {
		return nil, problem
	}
	report = s.followRedrives(ctx, *in, ask, report)
	if x := report.Sighting; x != nil && (report.Key == "" || x.Key == "" && x.State != client.StateRedriven) {
		return &evidence.Source{Scope: x.Scope, Events: []ledger.Event{{At: x.SeenAt, Record: x}}}, nil
	}
	return &evidence.Source{Scope: report.Scope, Key: report.Key, Asked: report.Sighting}, nil
}

// followRedrives returns the report on the record as which a dead letter was last checked, as far
// as the filter has decided those and the caller may see them.
func (s *server) followRedrives(ctx context.Context, in explainInput, ask requestQuerier, report *explain.Report) *explain.Report {
	for range maxRedrives {
		x := report.Sighting
		if x == nil || x.State != client.StateRedriven {
			break
		}
		var sent struct{ To string }
		if a, err := ask.Action(ctx, clientOf(ctx), x.Action); err != nil || json.Unmarshal(a.Detail, &sent) != nil {
			break
		}
		in.Place = sent.To
		next, problem := s.inspect(ctx, &in, ask)
		if problem != nil || next.Row == nil && next.Sighting == nil {
			break
		}
		report = next
	}
	return report
}

// loadEvents reads the history of a key, or of the message that it is an alias or a copy of.
func (s *server) loadEvents(ctx context.Context, ask ledger.Querier, source *evidence.Source) error {
	err := loadHistory(ctx, ask, source)
	if primary := source.PrimaryKey(); err == nil && primary != "" {
		source.Key, source.Events = primary, nil
		err = loadHistory(ctx, ask, source)
	}
	if err == nil && source.KeepOtherDocument() {
		err = loadHistory(ctx, ask, source) // its release may have registered it
	}
	switch {
	case err != nil:
		return err
	case len(source.Events) == 0:
		return ledger.ErrNotFound
	}
	if err := s.loadTrail(ctx, source); err != nil {
		return err
	}
	return loadDecisions(ctx, ask, source)
}

// loadTrail adds the dead letters from which copies were redriven. They had no key, or another.
func (s *server) loadTrail(ctx context.Context, source *evidence.Source) error {
	if s.cfg.Console.Trail == nil {
		return nil
	}
	trail, err := s.cfg.Console.Trail(ctx, source.Events)
	if err != nil {
		return err
	}
	source.Trail = *trail
	for i := range trail.Failures {
		a := &trail.Failures[i]
		if !slices.ContainsFunc(source.Events, func(e ledger.Event) bool { return e.Audit != nil && e.Audit.ID == a.ID }) {
			source.Events = append(source.Events, ledger.Event{At: a.At, Audit: a})
		}
	}
	for i := range trail.Redrives {
		x := &trail.Redrives[i].Rejected
		if !slices.ContainsFunc(source.Events, func(e ledger.Event) bool { return e.Record != nil && e.Record.Origin == x.Origin }) {
			source.Events = append(source.Events, ledger.Event{At: x.SeenAt, Record: x})
		}
	}
	return nil
}

func loadHistory(ctx context.Context, ask ledger.Querier, source *evidence.Source) error {
	q := &ledger.HistoryQuery{Tenants: clientOf(ctx), Scope: source.Scope, Key: source.Key, Limit: ledger.MaxPage}
	for more := source.Key != ""; more && len(source.Events) < maxEvidenceEvents; more = source.Truncated {
		page, err := ask.History(ctx, q)
		if err != nil {
			return err
		}
		source.Events, source.Truncated, q.Cursor = append(source.Events, page.Events...), page.Next != "", page.Next
	}
	return nil
}

// loadDecisions adds the audit events that closed a review item under another key, or none.
func loadDecisions(ctx context.Context, ask ledger.Querier, source *evidence.Source) error {
	known := map[int64]bool{0: true}
	for _, e := range source.Events {
		if e.Audit != nil {
			known[e.Audit.ID] = true
		}
	}
	for _, e := range source.Events {
		if e.Record == nil || known[e.Record.Action] {
			continue
		}
		known[e.Record.Action] = true
		a, err := ask.Action(ctx, clientOf(ctx), e.Record.Action)
		if err == nil {
			source.Events = append(source.Events, ledger.Event{At: a.At, Audit: a})
		} else if !errors.Is(err, ledger.ErrNotFound) { // the page says that it is missing
			return err
		}
	}
	slices.SortStableFunc(source.Events, func(a, b ledger.Event) int { return a.At.Compare(b.At) })
	return nil
}

// evidenceContent returns an audited payload, or a reason that an auditor can read.
func (s *server) evidenceContent(ctx context.Context, a *explain.Arrival, events []ledger.Event) (payload []byte, why string) {
	if c := clientOf(ctx).For(auth.RolePayload); !c.AllTenants() && (a.Scope.Tenant == "" || !c.MayTenant(a.Scope.Tenant)) {
		return nil, "this reader may not see the content of messages"
	}
	records.EndTurn(ctx) // the page has dropped the previous payload
	b, err := s.inspector.Retrieve(ctx, a, events)
	if err == nil {
		err = records.TakeTurn(ctx) // for the comparison
	}
	switch {
	case errors.As(err, new(explain.ExpiredError)) && a.Origin.Ingress != ledger.IngressKafka:
		return nil, "only the checksum was recorded"
	case errors.As(err, new(explain.ExpiredError)):
		return nil, "the content is no longer stored"
	case errors.Is(err, records.ErrSearchLimit):
		return nil, "the search for the content reached its limit"
	case errors.Is(err, explain.ErrNoKafka):
		return nil, "this server has no access to the content of messages"
	case err != nil:
		s.log.ErrorContext(ctx, "Reading a payload for evidence failed", "request_id", requestInfoOf(ctx).id, "error", err)
	default:
		if _, problem := s.auditPayload(ctx, b.From.String(), b); problem == nil {
			return b.Value, ""
		}
	}
	return nil, "the content could not be read just now"
}

package avro

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/twmb/avro"
	"github.com/twmb/franz-go/pkg/sr"

	"dedupledger/internal/base/connect"
	"dedupledger/internal/config"
	"dedupledger/topics"
)

// Limits of fetching one schema with its references.
const (
	requestTimeout = 10 * time.Second
	maxReferences  = 256
	maxSchemaText  = 8 << 20
)

// Registry is the client of a Schema Registry.
type Registry config.SchemaRegistry

func (r *Registry) url() string { return r.URL.Reveal() } // validated to hold no password

// errUnusable marks a schema that the registry has, but that cannot be used.
var errUnusable = errors.New("the schema cannot be used")

var (
	errNoSchema    = errors.New("the answer has no schema")
	errUnknown     = errors.New("the registry lacks the schema")
	errNoReference = errors.New("the registry lacks a referenced schema")
)

// Check finds a wrong address, certificate or login. It passes a login that may read only
// some subjects.
func (r *Registry) Check(ctx context.Context) error {
	client, err := r.client()
	if err != nil {
		return r.explain(err)
	}
	_, err = r.lookUp(ctx, client, name{ref: topics.SchemaRef{ID: 1}})
	if forbidden(err) {
		if _, err = client.Subjects(ctx); forbidden(err) {
			_, err = client.SupportedTypes(ctx)
		}
	}
	if err == nil || errors.Is(err, errUnknown) {
		return nil
	}
	return r.explain(err)
}

// fetch asks for a schema. Only the registry's own word that an ID is unknown becomes a
// reason code; a proxy's 404 is a failure like any other.
func (r *Registry) fetch(ctx context.Context, n name) *schema {
	client, err := r.client()
	if err != nil {
		return &schema{err: r.explain(err)}
	}
	found, err := r.lookUp(ctx, client, n)
	if forbidden(err) && n.topic != "" {
		if mayRead(ctx, client, n.subject()) {
			return &schema{code: topics.CodeAvroUnknownSchema, missing: true}
		}
		return &schema{err: fmt.Errorf("%w; it needs Read on the subject %s", r.explain(err), n.subject())}
	}
	switch {
	case errors.Is(err, errUnknown):
		return &schema{code: topics.CodeAvroUnknownSchema, missing: true}
	case err != nil:
		return &schema{err: r.explain(err)}
	case found.Type == sr.TypeProtobuf:
		return &schema{code: topics.CodeProtobuf}
	case found.Type == sr.TypeJSON:
		return &schema{}
	}
	p := parser{client: client, met: map[sr.SchemaReference]bool{}}
	parsed, err := p.parse(ctx, &found)
	switch {
	case err == nil:
		if root, err := compile(parsed); err == nil {
			return &schema{root: root, size: p.size}
		}
	case errors.Is(err, errNoReference):
		return &schema{code: topics.CodeAvroBadSchema, missing: true}
	case !errors.Is(err, errUnusable):
		return &schema{err: r.explain(err)}
	}
	return &schema{code: topics.CodeAvroBadSchema}
}

// lookUp sends the subject with an ID, as Confluent's clients do. IDs repeat across contexts, and
// the registry prefers the context in which that subject has the ID.
func (r *Registry) lookUp(ctx context.Context, client *sr.Client, n name) (found sr.SubjectSchema, err error) {
	switch {
	case r.isGlobalID(n.ref):
		return r.byGlobalID(ctx, n.ref)
	case n.ref.Kind == topics.SchemaGUID:
		found, err = client.SchemaByGUID(ctx, n.ref.String())
	default:
		err = client.Do(sr.WithParams(ctx, sr.Subject(n.subject())), http.MethodGet, "/schemas/ids/"+n.ref.String(), nil, &found)
	}
	switch {
	case notFound(err, sr.ErrSchemaNotFound), notFound(err, sr.ErrSubjectNotFound): // the second is Apicurio's
		return found, errUnknown
	case err == nil && found.Schema.Schema == "":
		return found, errNoSchema
	}
	return found, err
}

func forbidden(err error) bool {
	answer, ok := errors.AsType[*sr.ResponseError](err)
	return ok && answer.StatusCode == http.StatusForbidden
}

// mayRead tells an unknown ID from a missing right, for both of which Redpanda answers 403. A
// login that may read a subject may read all of its IDs.
func mayRead(ctx context.Context, client *sr.Client, subject string) bool {
	_, err := client.SchemaByVersion(ctx, subject, -1)
	return err == nil || notFound(err, sr.ErrSubjectNotFound)
}

// inContextOf qualifies a reference's subject with the context of the subject that refers to it.
func inContextOf(parent, subject string) string {
	schemaContext, _, qualified := strings.Cut(strings.TrimPrefix(parent, ":."), ":")
	if !qualified || !strings.HasPrefix(parent, ":.") || strings.HasPrefix(subject, ":.") {
		return subject
	}
	return ":." + schemaContext + ":" + subject
}

// parser parses a schema after those that it refers to.
type parser struct {
	client *sr.Client
	types  avro.SchemaCache
	met    map[sr.SchemaReference]bool
	size   int
}

func (p *parser) parse(ctx context.Context, s *sr.SubjectSchema) (*avro.Schema, error) {
	if p.size += len(s.Schema.Schema); p.size > maxSchemaText || len(p.met) > maxReferences {
		return nil, errUnusable
	}
	for _, ref := range s.References {
		if ref.Name, ref.Subject = "", inContextOf(s.Subject, ref.Subject); p.met[ref] {
			continue
		}
		p.met[ref] = true
		// Records outlive the soft deletion of their schema's versions.
		other, err := p.client.SchemaByVersion(sr.WithParams(ctx, sr.ShowDeleted), ref.Subject, ref.Version)
		if notFound(err, sr.ErrSubjectNotFound) || notFound(err, sr.ErrVersionNotFound) {
			return nil, errNoReference
		}
		if err == nil {
			other.Subject = ref.Subject
			_, err = p.parse(ctx, &other)
		}
		if err != nil {
			return nil, err
		}
	}
	parsed, err := p.types.Parse(s.Schema.Schema, avro.WithLaxNames(nil))
	if err != nil {
		return nil, errors.Join(errUnusable, err)
	}
	return parsed, nil
}

func notFound(err error, what *sr.Error) bool {
	answer, ok := errors.AsType[*sr.ResponseError](err)
	return ok && answer.StatusCode == http.StatusNotFound && answer.ErrorCode == what.Code
}

// client rereads the password and the TLS files. Schemas are fetched too rarely to keep connections.
func (r *Registry) client(more ...sr.ClientOpt) (*sr.Client, error) {
	password, err := r.Password.Reveal()
	if err != nil {
		return nil, err
	}
	trust, err := r.TLS.Config("")
	if err != nil {
		return nil, err
	}
	opts := []sr.ClientOpt{sr.URLs(r.url()), sr.UserAgent("dedup-ledger"), sr.HTTPClient(&http.Client{
		Timeout:   requestTimeout,
		Transport: boundedBodies{&http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: trust, DisableKeepAlives: true}},
		// A redirect could carry the password to another host.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	})}
	if r.Username != "" {
		opts = append(opts, sr.BasicAuth(r.Username, password))
	}
	return sr.NewClient(append(opts, more...)...)
}

// boundedBodies limits the responses, which package sr reads whole.
type boundedBodies struct{ next http.RoundTripper }

func (b boundedBodies) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := b.next.RoundTrip(req)
	if err == nil {
		resp.Body = http.MaxBytesReader(nil, resp.Body, 2*maxSchemaText)
	}
	return resp, err
}

// explain names the cause and the fix. The text has no response body and no local port, so
// that it stays the same during an outage.
func (r *Registry) explain(err error) error {
	name := "the Schema Registry at " + r.url()
	if answer, ok := errors.AsType[*sr.ResponseError](err); ok {
		if answer.StatusCode == http.StatusUnauthorized || answer.StatusCode == http.StatusForbidden {
			return fmt.Errorf("%s refuses the login (HTTP %d): check schema_registry.username, its password and its right to read schemas", name, answer.StatusCode)
		}
		return fmt.Errorf("%s answers HTTP %d: check it and schema_registry.url", name, answer.StatusCode)
	}
	if errors.As(err, new(*json.SyntaxError)) || errors.As(err, new(*json.UnmarshalTypeError)) || errors.Is(err, errNoSchema) {
		return fmt.Errorf("%s answers, but not with a schema: check that schema_registry.url names the registry's API, not a web or login page", name)
	}
	explained := connect.Service{
		Name: "the Schema Registry", TLS: r.TLS, Switch: "https:// in schema_registry.url",
		CA: "schema_registry.tls.ca_file", Cert: "schema_registry.tls.cert_file",
	}.Explain(err)
	if refusal, ok := errors.AsType[*connect.Refusal](explained); ok {
		return fmt.Errorf("%s cannot be used: %s", name, refusal.Sentence)
	}
	if op, ok := errors.AsType[*net.OpError](err); ok {
		err = op.Err
	} else if request, ok := errors.AsType[*url.Error](err); ok {
		err = request.Err
	}
	return fmt.Errorf("%s is unreachable: start it or check schema_registry.url: %w", name, err)
}

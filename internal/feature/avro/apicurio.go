package avro

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strings"

	"github.com/twmb/franz-go/pkg/sr"

	"dedupledger/topics"
)

// apicurioAPI returns the address of Apicurio's own API if the URL is that of its
// Confluent-compatible one. Apicurio 3 still serves version 2.
func (r *Registry) apicurioAPI() (string, bool) {
	root, _, ok := strings.Cut(r.url(), "/apis/ccompat/")
	return root + "/apis/registry/v2", ok
}

// isGlobalID reports whether ref is one of Apicurio's global IDs. Its compatible API would take
// that for a content ID, and answer with another schema.
func (r *Registry) isGlobalID(ref topics.SchemaRef) bool {
	_, apicurio := r.apicurioAPI()
	return apicurio && (ref.Kind == topics.SchemaGlobalID || ref.Kind == topics.SchemaLongID && r.LongIDs != "content")
}

// byGlobalID fetches a schema with its references resolved. The answer is the bare schema.
func (r *Registry) byGlobalID(ctx context.Context, ref topics.SchemaRef) (found sr.SubjectSchema, err error) {
	api, _ := r.apicurioAPI()
	client, err := r.client(sr.URLs(api), sr.PreReq(func(req *http.Request) error {
		req.Header.Set("Accept", "*/*")
		req.URL.RawQuery = "dereference=true"
		return nil
	}))
	if err != nil {
		return found, err
	}
	var text []byte
	err = client.Do(ctx, http.MethodGet, "/ids/globalIds/"+ref.String(), nil, &text)
	if answer, ok := errors.AsType[*sr.ResponseError](err); ok && answer.StatusCode == http.StatusNotFound && answer.ErrorCode == http.StatusNotFound {
		return found, errUnknown
	}
	if err != nil {
		return found, err
	}
	found.Schema.Schema = string(text)
	found.Type, err = typeOf(text)
	return found, err
}

// typeOf tells the type of a schema from its text.
func typeOf(text []byte) (sr.SchemaType, error) {
	var root struct {
		Dialect string `json:"$schema"`
		Type    any    `json:"type"`
	}
	_ = json.Unmarshal(text, &root) // an Avro schema need not be an object
	switch valid := json.Valid(text); {
	case root.Dialect != "" || root.Type == "object":
		return sr.TypeJSON, nil
	case valid:
		return sr.TypeAvro, nil
	case strings.Contains(string(text), "message ") && !strings.HasPrefix(strings.TrimSpace(string(text)), "<"):
		return sr.TypeProtobuf, nil
	default:
		return 0, errNoSchema
	}
}

package api

import (
	"cmp"
	"reflect"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
)

// newRegistry describes the types of package client, which does not import huma.
func newRegistry() huma.Registry {
	r := huma.NewMapRegistry("#/components/schemas/", func(t reflect.Type, hint string) string {
		name := huma.DefaultSchemaNamer(t, hint)
		return cmp.Or(releasedSchemaNames[name], name)
	})
	r.RegisterTypeAlias(reflect.TypeFor[client.Time](), reflect.TypeFor[time.Time]())
	r.RegisterTypeAlias(reflect.TypeFor[client.BatchResult](), reflect.TypeFor[batchResultSchema]())
	return r
}

// releasedSchemaNames maps Go type names to the schema names that generated clients use.
var releasedSchemaNames = map[string]string{
	"Action":            "ActItem",
	"ActionPage":        "Actions",
	"BatchResponse":     "BatchAnswer",
	"CountsPage":        "Hours",
	"DismissResponse":   "Dismissals",
	"DismissResult":     "Dismissed",
	"Evaluation":        "Judgement",
	"Extraction":        "Tried",
	"FieldError":        "Fault",
	"FlowSetting":       "Setting",
	"Gap":               "GapItem",
	"GapPage":           "Gaps",
	"HistoryPage":       "History",
	"KeyField":          "Field",
	"KeyReport":         "Key",
	"OutputRecord":      "Copy",
	"PeriodCounts":      "HourItem",
	"RecordExplanation": "PlaceExplained",
	"RegistrationPage":  "Registrations",
	"RetryLoop":         "LoopItem",
	"SearchRange":       "Searched",
	"Sentence":          "Explained",
	"Sighting":          "SightingItem",
	"SightingPage":      "Sightings",
	"Tally":             "TallyItem",
	"Withdrawal":        "Withdrawn",
}

// listNullInEnums completes huma's nullable fields. In JSON Schema, an enum without null forbids it whatever the type says.
func listNullInEnums(schemas map[string]*huma.Schema) {
	for _, schema := range schemas {
		for _, field := range schema.Properties {
			if field.Nullable && len(field.Enum) > 0 {
				field.Enum = append(field.Enum, nil)
			}
		}
	}
}

type batchResultSchema struct{}

func (batchResultSchema) Schema(r huma.Registry) *huma.Schema {
	return &huma.Schema{AnyOf: []*huma.Schema{schemaOf[client.Verdict](r), schemaOf[Problem](r)}}
}

// documentBody sets the schema of a body that the handler parses itself.
func documentBody[T any](s *server, path string) {
	body := s.api.OpenAPI().Paths[path].Post.RequestBody
	body.Required = true
	body.Content["application/json"].Schema = schemaOf[T](s.api.OpenAPI().Components.Schemas)
}

func schemaOf[T any](r huma.Registry) *huma.Schema { return r.Schema(reflect.TypeFor[T](), true, "") }

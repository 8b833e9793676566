package explain

import (
	"encoding/hex"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/base/setting"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Headers looks up a record header, like msgkey.Message.Header.
type Headers = func(name string, back int) ([]byte, bool)

// PointersHeader supplies space-separated json_pointers or xml_paths when no rules are loaded.
const PointersHeader = "x-dedup-pointers"

// Extract returns an extractor for one format, or for auto: the dedup-key header, then
// format detection. A named format reports its own reason code instead of the chain's generic
// one. Errors come from msgkey.Options.NewChain.
func Extract(v msgkey.Version, format string, lenient bool, header Headers) (func(value []byte) *client.KeyReport, error) {
	if format == "cloudevents" {
		format = msgkey.CE
	}
	with := msgkey.Options{Version: v, Lenient: lenient}
	if pointers, ok := header(PointersHeader, 0); ok && format == msgkey.XML {
		with.XMLPaths = strings.Fields(string(pointers))
	} else if ok {
		with.JSONPointers = strings.Fields(string(pointers))
	}
	names := []string{format}
	if format == msgkey.Auto {
		names = []string{msgkey.Header, msgkey.Auto}
	}
	chain, err := with.NewChain(names...)
	if err != nil {
		return nil, err
	}
	return func(value []byte) *client.KeyReport {
		m := &msgkey.Message{Value: value, Header: header}
		if v >= msgkey.Version6 && (format == msgkey.Auto || slices.Contains(msgkey.Sniffed(), format)) {
			m = container.OnlyDocument(m)
		}
		var result msgkey.Attempt
		switch {
		case format == msgkey.Auto && v >= container.Since:
			result.Found, result.Code = container.Extract(chain, names, m)
		case format == msgkey.Auto:
			result.Found, result.Code = chain.Extract(m)
		case v >= container.Since:
			result = container.Attempts(chain, m)[0]
		default:
			result = chain.Attempts(m)[0]
		}
		return newKey(result.Found, result.Code, value)
	}, nil
}

func newKey(found msgkey.Found, code msgkey.Code, value []byte) *client.KeyReport {
	sum := msgkey.PayloadSHA256(value)
	k := &client.KeyReport{Key: found.Key, Code: string(code), Extractor: found.Extractor, SHA256: hex.EncodeToString(sum[:]), Size: len(value)}
	if isSeveral(code) {
		k.ControlNumbers = interchanges(value)
	}
	return k
}

// interchanges lists the control numbers in a file, which may be packed.
func interchanges(value []byte) []string {
	return msgkey.Interchanges(container.Reader{}.Main(value, nil)) // no declared type is an interchange
}

// isSeveral reports whether code means a file with several interchanges.
func isSeveral(code msgkey.Code) bool {
	return code == msgkey.EDIFACTMultipleInterchanges || code == msgkey.X12MultipleInterchanges
}

// Flows extracts keys under the configured rules.
type Flows struct {
	Set    *rules.Set
	Input  topics.Input   // header renames and scope source
	Router *topics.Router // On needs it

	topic string
}

// On returns the Flows for the records of a raw topic, which may be "". The error is rules.ErrNotFiltered.
func (f Flows) On(topic string) (_ Flows, err error) {
	f.topic, err = f.Set.TopicFor(f.Router, topic)
	return f, err
}

// LacksScope reports whether a raw topic expects tenant:flow in each record, and this record has none.
func (f Flows) LacksScope(topic, recordKey string, header Headers) bool {
	route, err := f.Router.Route(topic)
	if err != nil || !route.NamesScope() {
		return false
	}

	rec := &kgo.Record{Key: []byte(recordKey)}
	name := f.Input.Name(topics.HeaderScope)
	if value, has := header(name, 0); has {
		rec.Headers = []kgo.RecordHeader{{Key: name, Value: value}}
	}
	_, err = topics.ParseScope(string(f.Input.Scope(rec)))
	return err != nil
}

// TopicNote warns that a listed topic would give a message another key than it has got without a topic.
func (f Flows) TopicNote(key string) string {
	if len(f.Set.IDs()) == 0 || ledger.IsDocumentKey(key) {
		return ""
	}
	return "this key was made without a topic, and a topic in topics.ids can make another; name the message's raw topic to get that one"
}

// Note warns if a key that was made without rules is not the one that the rules for all flows give the message.
func (f Flows) Note(key string, value []byte, header Headers) string {
	anyFlow := topics.Scope{Tenant: "default", Flow: "files"}
	if own := rules.NewKeyer(f.Set).Key(anyFlow, value, header); key == "" || own.Code != "" || own.Key.Key == key {
		return ""
	}
	return "this key was made without rules, and this hub's rules make another; name the message's scope to get that one"
}

// Key reports every extractor's result, the key's fields and each setting's source.
// The flow must match a rule.
func (f Flows) Key(scope topics.Scope, value []byte, header Headers) *client.KeyReport {
	renamed := func(name string, back int) ([]byte, bool) { return header(f.Input.Name(name), back) }
	return f.keyOf(scope, value, renamed)
}

// keyOf takes the headers by the filter's own names.
func (f Flows) keyOf(scope topics.Scope, value []byte, header Headers) *client.KeyReport {
	t := rules.NewKeyer(f.Set).OnTopic(f.topic).Try(scope, value, header)
	var first msgkey.Found
	flow := &client.KeyFlow{Scope: scope.String(), LedgerScope: t.Keyed.Key.Scope, Aliases: append([]string{}, t.Keyed.Aliases...), HashMode: t.Keyed.HashMode}
	for i := range t.Chain {
		tried := f.tried(&t.Chain[i])
		if tried.Code == "" && first.Key == "" && (t.Keyed.Code == "" || t.Keyed.Code == ledger.CodeFedByAPI) {
			first, tried.Taken = t.Chain[i].Found, true
		}
		flow.Tried = append(flow.Tried, tried)
	}
	for i := range t.Aliases {
		tried := f.tried(&t.Aliases[i])
		tried.Alias = true
		flow.Tried = append(flow.Tried, tried)
	}
	if t.Keyed.HashMode != ledger.HashRaw {
		flow.CanonicalSHA256 = hex.EncodeToString(t.Keyed.CanonicalSHA256[:])
	}
	if t.Keyed.Code == "" {
		flow.Window = setting.FormatDuration(t.Keyed.Key.Window)
	}
	explained, _ := OfFlowOn(f.Set, f.topic, scope.String(), first.FullKey()) // the caller checked the flow
	flow.Settings = explained.Settings
	k := newKey(first, msgkey.Code(t.Keyed.Code), value)
	k.Key, k.Flow = t.Keyed.Key.Key, flow // includes the with_date suffix
	// Report control numbers even if a later extractor supplied the key.
	if slices.ContainsFunc(t.Chain, func(a msgkey.Attempt) bool { return isSeveral(a.Code) }) {
		k.ControlNumbers = interchanges(value)
	}
	return k
}

func (f Flows) tried(a *msgkey.Attempt) client.Extraction {
	t := client.Extraction{Extractor: a.Extractor, Key: a.Found.Key, Code: string(a.Code)}
	if a.Code != "" {
		return t
	}
	if a.Found.Extractor != a.Extractor {
		t.Extractor += ": " + a.Found.Extractor // the detected format
	}
	for i := range a.Fields {
		t.Fields = append(t.Fields, f.field(&a.Fields[i]))
	}
	if date := a.Date; date.Value != "" {
		date.Name += ", in the key with with_date"
		t.Fields = append(t.Fields, f.field(&date))
	}
	return t
}

// field reports headers under their configured names.
func (f Flows) field(from *msgkey.KeyField) client.KeyField {
	k := client.KeyField{Name: from.Name, Value: from.Value}
	if from.Header != "" {
		k.Header = f.Input.Name(from.Header)
		if _, is := strings.CutPrefix(from.Name, "header "); is {
			k.Name = "header " + k.Header
		}
	}
	if from.Offset != msgkey.Nowhere {
		k.Offset = &from.Offset
	}
	return k
}

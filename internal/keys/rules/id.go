package rules

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"dedupledger/internal/core/msgkey"
	"dedupledger/topics"
)

// The places of an ID besides JSON pointers.
const (
	IDDedupKey    = msgkey.HeaderName
	IDHeader      = "header:" // followed by a name
	IDCloudEvents = "cloudevents"
	IDContent     = "content"
	IDRecordKey   = string(topics.TenantRecordKey)
	IDDebezium    = msgkey.Debezium
)

// IDForms lists them for help texts and errors.
const IDForms = "dedup-key, a JSON pointer such as /id, header:NAME, record-key, cloudevents, debezium or content"

// ID says where the records of one topic have their ID.
type ID struct {
	Extractor     string
	Fields        []string // JSON pointers or header names, which form the ID together
	Headers       []string // further parts beside JSON pointers
	WithRecordKey bool     // the record key is a further part, unless it is null or empty
	AfterHeader   bool     // a dedup-key header takes precedence
}

// dedupKeyFirst is the start of "dedup-key or /id". A comma saves the quotes in a shell.
var dedupKeyFirst = regexp.MustCompile(`(?i)^dedup-key(\s+or\s+|\s*,\s*)`)

// ParseID reads the member id of an entry.
func ParseID(text string) (ID, error) {
	text = strings.TrimSpace(text)
	first := dedupKeyFirst.FindString(text)
	id := ID{AfterHeader: first != ""}

	for part := range strings.SplitSeq(text[len(first):], ",") {
		if err := id.add(strings.TrimSpace(part)); err != nil {
			return ID{}, err
		}
	}
	switch onlyRecordKey := id.Extractor == ""; {
	case onlyRecordKey && first == "":
		id = ID{Extractor: msgkey.RecordKey}
	case onlyRecordKey && strings.Contains(first, ","):
		id = ID{Extractor: msgkey.Header, WithRecordKey: true}
	}

	if err := id.check(); err != nil {
		return ID{}, err
	}
	return id, nil
}

func (id ID) check() error {
	switch {
	case id.Extractor == "":
		return errors.New("record-key cannot stand in for dedup-key; for both together write dedup-key,record-key")
	case id.AfterHeader && id.Extractor == msgkey.Header:
		return errors.New("dedup-key is named twice")
	case id.AfterHeader && id.Extractor == msgkey.Debezium:
		return errors.New("debezium must stand alone")
	case id.WithRecordKey && (id.Extractor == msgkey.CE || id.Extractor == msgkey.Debezium):
		return errors.New("record-key cannot join cloudevents or debezium; leave it out")
	}

	_, err := id.options(msgkey.CurrentVersion()).NewChain(id.Extractors()...)
	if refused, ok := errors.AsType[*msgkey.OptionError](err); ok {
		return errors.New(refused.Why)
	}
	return err
}

// add reads one part of a list.
func (id *ID) add(part string) error {
	extractor, field, err := parseIDPart(part)
	isRepeated := slices.Contains(id.Fields, field) || slices.Contains(id.Headers, field)
	switch {
	case err != nil:
		return err
	case isRepeated, extractor == msgkey.RecordKey && id.WithRecordKey:
		return fmt.Errorf("%.100s is named twice", part)
	case extractor == msgkey.RecordKey:
		id.WithRecordKey = true
		return nil
	case id.Extractor != "" && (field == "" || len(id.Fields) == 0):
		return errors.New("only several pointers, headers and record-key can form one ID, and only dedup-key can come before another place")
	case extractor == msgkey.Headers && id.Extractor == msgkey.JSON:
		id.Headers = append(id.Headers, field)
		return nil
	case extractor == msgkey.JSON && id.Extractor == msgkey.Headers:
		id.Headers = id.Fields
		id.Fields = nil
	}

	id.Extractor = extractor
	if field != "" {
		id.Fields = append(id.Fields, field)
	}
	return nil
}

// secondPlace finds "/a /b" and "/a or /b", which would otherwise be one pointer that no record has.
var secondPlace = regexp.MustCompile(`(?i)\s(/|header:|or\s)`)

func parseIDPart(part string) (extractor, field string, err error) {
	word := strings.ToLower(part)
	switch {
	case secondPlace.MatchString(part):
		return "", "", errors.New("join the parts of one ID with a comma, as in /shop,/no; only dedup-key can come before another place")
	case part == "/":
		return "", "", errors.New("name a field, as in /id; for the whole value write content")
	case strings.HasPrefix(part, "/"):
		return msgkey.JSON, part, nil
	case word == "header", word == IDHeader:
		return "", "", errors.New("name the header, as in header:message-id")
	case strings.HasPrefix(word, IDHeader):
		return msgkey.Headers, strings.TrimSpace(part[len(IDHeader):]), nil
	case word == IDDedupKey:
		return msgkey.Header, "", nil
	case word == IDCloudEvents:
		return msgkey.CE, "", nil
	case word == IDContent:
		return msgkey.Content, "", nil
	case word == IDRecordKey:
		return msgkey.RecordKey, "", nil
	case word == IDDebezium:
		return msgkey.Debezium, "", nil
	}

	if pointer, ok := PointerFor(part); ok {
		return "", "", errors.New("did you mean " + pointer + "? Write " + IDForms)
	}
	return "", "", errors.New("write " + IDForms)
}

var fieldPath = regexp.MustCompile(`^\$?\.?([\w-]+(\.[\w-]+|\[\d+\])*)$`)

// PointerFor guesses the JSON pointer that was meant by id, order.id or $.order.id.
func PointerFor(text string) (string, bool) {
	m := fieldPath.FindStringSubmatch(text)
	if m == nil {
		return "", false
	}
	return "/" + strings.NewReplacer(".", "/", "[", "/", "]", "").Replace(m[1]), true
}

// String returns the one spelling that the ledger stores, or "" for the zero ID.
func (id ID) String() string {
	var place string
	switch id.Extractor {
	case msgkey.Header:
		place = IDDedupKey
	case msgkey.JSON:
		place = strings.Join(id.Fields, ",")
	case msgkey.Headers:
		place = IDHeader + strings.Join(id.Fields, ","+IDHeader)
	case msgkey.CE:
		place = IDCloudEvents
	case msgkey.Content:
		place = IDContent
	case msgkey.Debezium:
		place = IDDebezium
	case msgkey.RecordKey:
		return IDRecordKey
	}

	for _, name := range id.Headers {
		place += "," + IDHeader + name
	}
	if id.WithRecordKey {
		place += "," + IDRecordKey
	}
	if id.AfterHeader {
		return IDDedupKey + " or " + place
	}
	return place
}

// Equal reports whether both give every record the same key.
func (id ID) Equal(o ID) bool { return id.String() == o.String() }

// under returns the ID as a key version stores it. Before version 9, header names have no case.
func (id ID) under(v msgkey.Version) ID {
	lower := func(names []string) (all []string) {
		for _, name := range names {
			all = append(all, strings.ToLower(name))
		}
		return all
	}

	if v >= msgkey.Version9 {
		return id
	}
	id.Headers = lower(id.Headers)
	if id.Extractor == msgkey.Headers {
		id.Fields = lower(id.Fields)
	}
	return id
}

// Extractors returns the chain that finds the ID.
func (id ID) Extractors() []string {
	if id.AfterHeader {
		return []string{msgkey.Header, id.Extractor}
	}
	return []string{id.Extractor}
}

func (id ID) options(v msgkey.Version) msgkey.Options {
	o := msgkey.Options{Version: v, KeyHeaders: id.Fields, AnyRecordKey: id.WithRecordKey, NeedsLogPosition: true}
	if id.Extractor == msgkey.JSON {
		o.JSONPointers = id.Fields
		o.KeyHeaders = id.Headers
		o.JSONWithHeaders = len(id.Headers) > 0
	}
	return o
}

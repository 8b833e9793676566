package rules

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"dedupledger/internal/core/msgkey"
)

// The places of an ID besides JSON pointers.
const (
	IDDedupKey    = msgkey.HeaderName
	IDHeader      = "header:" // followed by a name
	IDCloudEvents = "cloudevents"
	IDContent     = "content"
)

// IDForms lists them for help texts and errors.
const IDForms = "dedup-key, a JSON pointer such as /id, header:NAME, cloudevents or content"

// ID is an entry of topics.ids: where the records of one topic have their ID.
type ID struct {
	Extractor   string
	Fields      []string // JSON pointers or header names, which form the ID together
	AfterHeader bool     // a dedup-key header takes precedence
}

// dedupKeyFirst is the start of "dedup-key or /id". A comma saves the quotes in a shell.
var dedupKeyFirst = regexp.MustCompile(`(?i)^dedup-key(\s+or\s+|\s*,\s*)`)

// ParseID reads an entry of topics.ids.
func ParseID(text string) (ID, error) {
	text = strings.TrimSpace(text)
	first := dedupKeyFirst.FindString(text)
	id := ID{AfterHeader: first != ""}

	for part := range strings.SplitSeq(text[len(first):], ",") {
		if err := id.add(strings.TrimSpace(part)); err != nil {
			return ID{}, err
		}
	}
	if id.AfterHeader && id.Extractor == msgkey.Header {
		return ID{}, errors.New("dedup-key is named twice")
	}

	_, err := id.options(msgkey.CurrentVersion()).NewChain(id.Extractors()...)
	if refused, ok := errors.AsType[*msgkey.OptionError](err); ok {
		return ID{}, errors.New(refused.Why)
	}
	return id, err
}

// add reads one part of a list.
func (id *ID) add(part string) error {
	extractor, field, err := parseIDPart(part)
	switch {
	case err != nil:
		return err
	case slices.Contains(id.Fields, field):
		return fmt.Errorf("%.100s is named twice", part)
	case id.Extractor != "" && (extractor != id.Extractor || field == ""):
		return errors.New("only several pointers, or several headers, can form one ID, and only dedup-key can come before another place")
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
		return msgkey.Headers, strings.TrimSpace(word[len(IDHeader):]), nil
	case word == IDDedupKey:
		return msgkey.Header, "", nil
	case word == IDCloudEvents:
		return msgkey.CE, "", nil
	case word == IDContent:
		return msgkey.Content, "", nil
	case word == "record-key", word == msgkey.Debezium:
		return "", "", errors.New("that needs a topic with a fixed scope, and a rule under flows")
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
	}

	if id.AfterHeader {
		return IDDedupKey + " or " + place
	}
	return place
}

// Equal reports whether both give every record the same key.
func (id ID) Equal(o ID) bool { return id.String() == o.String() }

// Extractors returns the chain that finds the ID.
func (id ID) Extractors() []string {
	if id.AfterHeader {
		return []string{msgkey.Header, id.Extractor}
	}
	return []string{id.Extractor}
}

func (id ID) options(v msgkey.Version) msgkey.Options {
	if id.Extractor == msgkey.JSON {
		return msgkey.Options{Version: v, JSONPointers: id.Fields}
	}
	return msgkey.Options{Version: v, KeyHeaders: id.Fields}
}

package setup

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/rules"
)

// The forms of --id besides JSON pointers.
const (
	KeyExplicit    = rules.IDDedupKey
	KeyRecord      = "record-key"
	KeyHeader      = rules.IDHeader // followed by a name
	KeyCloudEvents = rules.IDCloudEvents
	KeyContent     = rules.IDContent
	KeyDebezium    = "debezium"
)

// Key is what --id says: an extractor and the fields that it reads. Unlike an entry of topics.ids,
// it can use the record key.
type Key struct {
	Extractor     string
	Fields        []string // JSON pointers or header names
	WithRecordKey bool     // the record key counts as well
	AfterHeader   bool     // a dedup-key header takes precedence
}

// keySeparator is a comma, the blanks before another pointer, or the word after dedup-key.
var keySeparator = regexp.MustCompile(`(?i)^dedup-key\s+or\s+|\s*,\s*|\s+/`)

// ParseKey reads the values of --id. Several pointers, or several headers, form one key.
// The record key can join those, or content.
func ParseKey(values []string) (Key, error) {
	text := strings.TrimSpace(strings.Join(values, ","))
	k, err := parseKey(keyParts(text))
	if err != nil {
		return Key{}, fmt.Errorf("the ID %.100q: %w", text, err)
	}
	return k, nil
}

// keyParts splits an ID, and gives each word its usual spelling.
func keyParts(text string) []string {
	list := keySeparator.ReplaceAllStringFunc(text, func(s string) string {
		if strings.HasPrefix(strings.ToLower(s), KeyExplicit) {
			return KeyExplicit + ","
		}
		return "," + strings.Trim(s, ", \t\r\n")
	})

	parts := strings.Split(list, ",")
	for n, part := range parts {
		switch strings.ToLower(part) {
		case KeyRecord, msgkey.RecordKey:
			parts[n] = KeyRecord
		case "cloudevent", msgkey.CE:
			parts[n] = KeyCloudEvents
		case KeyDebezium:
			parts[n] = KeyDebezium
		}
	}
	return parts
}

func parseKey(parts []string) (Key, error) {
	rest := slices.DeleteFunc(slices.Clone(parts), func(part string) bool { return part == KeyRecord })
	withRecordKey := len(rest) < len(parts)
	text := strings.Join(rest, ",")

	switch word := strings.ToLower(text); {
	case len(parts)-len(rest) > 1:
		return Key{}, errors.New("record-key is named twice")
	case len(rest) == 0:
		return Key{Extractor: msgkey.RecordKey}, nil
	case withRecordKey && (text == KeyDebezium || text == KeyCloudEvents || rest[0] == KeyExplicit):
		return Key{}, errors.New("record-key can join only pointers, headers or content; leave it out")
	case text == KeyDebezium:
		return Key{Extractor: msgkey.Debezium}, nil
	case slices.Contains(rest, KeyDebezium):
		return Key{}, errors.New("only several pointers, or several headers, can form one ID")
	case word == "key", word == "recordkey":
		return Key{}, errors.New("write record-key for the Kafka record key, or /" + text + " for a field")
	case strings.HasPrefix(word, "debez"):
		return Key{}, errors.New("did you mean " + KeyDebezium + "?")
	}

	id, err := rules.ParseID(text)
	return Key{Extractor: id.Extractor, Fields: id.Fields, WithRecordKey: withRecordKey, AfterHeader: id.AfterHeader}, err
}

// id returns the entry of topics.ids. The key must not use the record key.
func (k *Key) id() rules.ID {
	return rules.ID{Extractor: k.Extractor, Fields: k.Fields, AfterHeader: k.AfterHeader}
}

func (k *Key) chain() (msgkey.Chain, error) {
	o := msgkey.Options{Version: msgkey.CurrentVersion()}
	if k.Extractor == msgkey.JSON {
		o.JSONPointers = k.Fields
	} else {
		o.KeyHeaders = k.Fields
	}
	return o.NewChain(k.id().Extractors()...)
}

// usesRecordKey reports whether the record key is a part of the message's identity.
func (k *Key) usesRecordKey() bool {
	return k.WithRecordKey || k.Extractor == msgkey.RecordKey || k.Extractor == msgkey.Debezium
}

// schemeOf returns how the keys of an ID's extractor begin.
func schemeOf(extractor string) string {
	if extractor == msgkey.Header {
		return "hdr"
	}
	return extractor
}

// keyGlob matches the keys of the IDs, and none of a document or file.
func keyGlob(ids ...rules.ID) string {
	var schemes []string
	for _, id := range ids {
		for _, extractor := range id.Extractors() {
			schemes = append(schemes, schemeOf(extractor))
		}
	}
	return oneOf(schemes) + ":*"
}

// keyGlobs matches what keyGlob returns.
var keyGlobs = regexp.MustCompile(`^\{?(,?(hdr|json|headers|ce|content))+\}?:\*$`)

var plainWord = regexp.MustCompile(`^[\w/:.,@=+-]+$`)

// ShellWord quotes text for a POSIX shell, if it needs that.
func ShellWord(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

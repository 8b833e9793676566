package setup

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"dedupledger/topics/msgkey"
)

// The forms of --key besides JSON pointers.
const (
	KeyRecord      = "record-key"
	KeyHeader      = "header:" // followed by a name
	KeyCloudEvents = "cloudevents"
	KeyContent     = "content"
	KeyDebezium    = "debezium"
)

const keyForms = "a JSON pointer such as /id, record-key, header:NAME, cloudevents, debezium or content"

// Key is what --key says: an extractor and the fields that it reads.
type Key struct {
	Extractor     string
	Fields        []string // JSON pointers or header names
	WithRecordKey bool     // the record key counts as well
}

// keySeparator is a comma, or the blanks before another pointer.
var keySeparator = regexp.MustCompile(`\s*,\s*|\s+/`)

// ParseKey reads the values of --key. Several pointers, or several headers, form one key.
// The record key can join those, or content.
func ParseKey(values []string) (Key, error) {
	var k Key
	list := keySeparator.ReplaceAllStringFunc(strings.TrimSpace(strings.Join(values, ",")), func(s string) string {
		return "," + strings.Trim(s, ", \t\r\n")
	})
	for part := range strings.SplitSeq(list, ",") {
		extractor, field, err := parseKeyPart(part)
		switch {
		case err != nil:
			return Key{}, fmt.Errorf("--key %.100q: %w", part, err)
		case extractor == msgkey.RecordKey && k.WithRecordKey, slices.Contains(k.Fields, field):
			return Key{}, fmt.Errorf("--key %.100q: given twice", part)
		case extractor == msgkey.RecordKey:
			k.WithRecordKey = true
			continue
		case k.Extractor != "" && (extractor != k.Extractor || field == ""):
			return Key{}, fmt.Errorf("--key %.100q: only several pointers, or several headers, can form one key; record-key can join them", list)
		case field != "":
			k.Fields = append(k.Fields, field)
		}
		k.Extractor = extractor
	}
	switch {
	case k.Extractor == "":
		k = Key{Extractor: msgkey.RecordKey}
	case k.WithRecordKey && (k.Extractor == msgkey.CE || k.Extractor == msgkey.Debezium):
		return Key{}, fmt.Errorf("--key %.100q: record-key can join only pointers, headers or content; leave it out", list)
	}
	return k, k.check()
}

// check lets the extractor examine its fields.
func (k *Key) check() error {
	_, err := k.chain()
	if bad, ok := errors.AsType[*msgkey.OptionError](err); ok {
		return fmt.Errorf("--key %.100q: %s", bad.Value, bad.Why)
	}
	return err
}

func (k *Key) chain() (msgkey.Chain, error) {
	o := msgkey.Options{Version: msgkey.CurrentVersion()}
	if k.Extractor == msgkey.JSON {
		o.JSONPointers = k.Fields
	} else {
		o.KeyHeaders = k.Fields
	}
	return o.NewChain(k.Extractor)
}

// usesRecordKey reports whether the record key is a part of the message's identity.
func (k *Key) usesRecordKey() bool {
	return k.WithRecordKey || k.Extractor == msgkey.RecordKey || k.Extractor == msgkey.Debezium
}

var plainWord = regexp.MustCompile(`^[\w/:.,@=+-]+$`)

// ShellWord quotes text for a POSIX shell, if it needs that.
func ShellWord(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

func parseKeyPart(part string) (extractor, field string, err error) {
	word := strings.ToLower(part)
	switch {
	case strings.HasPrefix(part, "/"):
		if part == "/" {
			return "", "", errors.New("name a field, as in /id; for the whole value write content")
		}
		return msgkey.JSON, part, nil
	case strings.HasPrefix(word, KeyHeader):
		if field = strings.TrimSpace(word[len(KeyHeader):]); field == "" {
			return "", "", errors.New("name the header, as in header:message-id")
		}
		return msgkey.Headers, field, nil
	case word == KeyRecord, word == msgkey.RecordKey:
		return msgkey.RecordKey, "", nil
	case word == KeyCloudEvents, word == "cloudevent", word == msgkey.CE:
		return msgkey.CE, "", nil
	case word == KeyDebezium:
		return msgkey.Debezium, "", nil
	case word == KeyContent:
		return msgkey.Content, "", nil
	}
	return "", "", errors.New(keyAdvice(part))
}

var fieldPath = regexp.MustCompile(`^\$?\.?([\w-]+(\.[\w-]+|\[\d+\])*)$`)

// keyAdvice guesses what was meant by id, order.id or $.order.id.
func keyAdvice(part string) string {
	m := fieldPath.FindStringSubmatch(part)
	switch word := strings.ToLower(part); {
	case word == "key", word == "recordkey":
		return "write record-key for the Kafka record key, or /" + part + " for a field"
	case word == "header", word == "headers":
		return "name the header, as in header:message-id"
	case strings.HasPrefix(word, "debez"):
		return "did you mean " + KeyDebezium + "?"
	case m != nil:
		pointer := "/" + strings.NewReplacer(".", "/", "[", "/", "]", "").Replace(m[1])
		return "did you mean " + pointer + "? Write " + keyForms
	default:
		return "write " + keyForms
	}
}

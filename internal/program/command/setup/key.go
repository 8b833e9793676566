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

// keySeparator is a comma, the blanks before another pointer, or the word after dedup-key.
var keySeparator = regexp.MustCompile(`(?i)^dedup-key\s+or\s+|\s*,\s*|\s+/`)

// ParseID reads the values of --id, which together form one ID.
func ParseID(values []string) (rules.ID, error) {
	text := strings.TrimSpace(strings.Join(values, ","))
	id, err := parseID(text)
	if err != nil {
		return rules.ID{}, fmt.Errorf("the ID %.100q: %w", text, err)
	}
	return id, nil
}

func parseID(text string) (rules.ID, error) {
	switch word := strings.ToLower(text); {
	case word == "key", word == "recordkey":
		return rules.ID{}, errors.New("write record-key for the Kafka record key, or /" + text + " for a field")
	case word != rules.IDDebezium && strings.HasPrefix(word, "debez") && !strings.Contains(word, ","):
		return rules.ID{}, errors.New("did you mean " + rules.IDDebezium + "?")
	}
	return rules.ParseID(strings.Join(keyParts(text), ","))
}

// keyParts splits an ID, and gives each word its usual spelling.
func keyParts(text string) []string {
	list := keySeparator.ReplaceAllStringFunc(text, func(s string) string {
		if strings.HasPrefix(strings.ToLower(s), rules.IDDedupKey) {
			return rules.IDDedupKey + ","
		}
		return "," + strings.Trim(s, ", \t\r\n")
	})

	parts := strings.Split(list, ",")
	for n, part := range parts {
		switch strings.ToLower(part) {
		case msgkey.RecordKey:
			parts[n] = rules.IDRecordKey
		case "cloudevent", msgkey.CE:
			parts[n] = rules.IDCloudEvents
		}
	}
	return parts
}

// usesRecordKey reports whether the record key is a part of the message's identity.
func usesRecordKey(id rules.ID) bool {
	return id.WithRecordKey || id.Extractor == msgkey.RecordKey || id.Extractor == msgkey.Debezium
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

// globOf matches the flows of every tenant. It returns "" if there are none.
func globOf(flows []string) string {
	if len(flows) == 0 {
		return ""
	}
	return "*:" + oneOf(flows)
}

func oneOf(words []string) string {
	words = slices.Compact(slices.Sorted(slices.Values(words)))
	if len(words) == 1 {
		return words[0]
	}
	return "{" + strings.Join(words, ",") + "}"
}

var plainWord = regexp.MustCompile(`^[\w/:.,@=+-]+$`)

// ShellWord quotes text for a POSIX shell, if it needs that.
func ShellWord(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

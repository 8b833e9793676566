package review

import (
	"regexp"
	"slices"
	"strings"

	"dedupledger/internal/core/msgkey"
	"dedupledger/ledger"
)

const explicitScheme = "hdr"

// idSchemes start the keys that consist of nothing but a producer's own ID.
var idSchemes = []string{explicitScheme, msgkey.JSON, msgkey.Headers, msgkey.RecordKey, msgkey.XML}

// IsProducerID reports whether a key is a producer's own, and not that of a document, an envelope or a file.
func IsProducerID(key string) bool {
	scheme, _, _ := strings.Cut(key, ":")
	return slices.Contains(idSchemes, scheme) || slices.Contains([]string{msgkey.CE, msgkey.REST, msgkey.Content, msgkey.Debezium}, scheme)
}

// idInKey has the ID in one of its groups. The console's format.js has the same rule.
var idInKey = regexp.MustCompile(`^(?:(?:` + strings.Join(idSchemes, "|") + `):(.+)|(?:` + msgkey.CE + `|` + msgkey.REST + `):[^/]*/([^/]+).*)$`)

// ID returns the ID in a key as its producer wrote it, or "" if the key has none. It is not safe for a terminal.
func ID(key string) string {
	m := idInKey.FindStringSubmatch(key)
	if m == nil {
		return ""
	}
	return Decoded(m[1] + m[2])
}

var unkeyedKey = regexp.MustCompile(`^` + ledger.Unkeyed + `:[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)

// IsUnkeyed reports whether a text is a [ledger.UnkeyedKey]. No producer may send such a key, so it is
// not canonical, but a question can name it.
func IsUnkeyed(text string) bool { return unkeyedKey.MatchString(text) }

// IDKeys returns the keys that a typed text can stand for, wherever a topic has its ID: order-1 gives
// hdr:order-1, json:order-1 and so on. A whole key stands only for itself. The first result is the
// key of the header dedup-key, and a blank or overlong text has none.
func IDKeys(typed string) []string {
	if IsUnkeyed(typed) {
		return []string{typed}
	}
	version := msgkey.CurrentVersion()
	explicit, code := version.FullExplicit([]byte(typed))
	if code != "" {
		return nil
	}
	first, _ := msgkey.Explicit([]byte(typed))
	keys := []string{first}
	if explicit == strings.TrimSpace(typed) {
		return keys
	}

	// A slash can be part of the ID, or stand between the fields of an ID that has several.
	oneField := strings.TrimPrefix(explicit, explicitScheme+":")
	fields := strings.ReplaceAll(oneField, "%2F", "/")
	for _, scheme := range idSchemes {
		for _, id := range []string{oneField, fields} {
			key := version.Shorten(scheme + ":" + id)
			if !slices.Contains(keys, key) && (scheme != explicitScheme || id == oneField) {
				keys = append(keys, key)
			}
		}
	}
	return keys
}

// HasID reports whether a stored key is among the results of IDKeys, or is a CloudEvent's with that ID.
func HasID(key string, idKeys []string) bool {
	if slices.Contains(idKeys, key) {
		return true
	}
	return strings.HasPrefix(key, msgkey.CE+":") && slices.Contains(idKeys, explicitScheme+":"+Document(key))
}

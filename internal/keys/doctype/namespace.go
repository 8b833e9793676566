package doctype

import "strings"

const (
	maxNamespace = 500
	digits       = "0123456789"
)

// familyOf returns what all versions of a namespace share: its words, without versions such as 4, v2 or 6p1.
// In ISO 20022 it is the message's name, such as pain.001, which national namespaces also have.
func familyOf(namespace string) string {
	namespace = namespace[:min(len(namespace), maxNamespace)]
	family := make([]byte, 0, maxNamespace+1)

	var previous string
	for word := range strings.FieldsFuncSeq(namespace, separatesWords) {
		if len(previous) == len("pain") && len(word) == len("001") && strings.Trim(word, digits) == "" {
			if message := previous + "." + word; strings.Contains(namespace, message) {
				return message
			}
		}
		if strings.Trim(word, digits+"vVp") != "" {
			family = append(append(family, word...), '/')
		}
		previous = word
	}
	return string(family)
}

func separatesWords(r rune) bool {
	return r == '/' || r == ':' || r == '.' || r == '_' || r == '-' || r == '#' || r == '$'
}

package try

import (
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/msgkey"
	"dedupledger/topics"
)

// schemaKeys counts the message keys that are a record key with a schema ID in it.
type schemaKeys int

func (n *schemaKeys) add(key string, recordKey []byte) {
	const long = 8 // Kafka's LongSerializer also starts with zeros
	ref, body, named := topics.SchemaOf(&kgo.Record{Value: recordKey})
	if named && len(body) > 0 && len(recordKey) != long && ref.ID > 0 && ref.ID < 1<<24 && strings.HasPrefix(key, msgkey.RecordKey+":") {
		*n++
	}
}

func (n *schemaKeys) describe(r *Report) {
	if 2*int64(*n) > r.Records {
		r.Findings = append(r.Findings, fmt.Sprintf("The record keys of %s start with a schema ID, so a resend under a new key schema would be NEW; "+
			"take the key from a field of the value, or from a header.", r.Topic))
	}
}

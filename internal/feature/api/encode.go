package api

import (
	"encoding/json"
	"io"
	"strconv"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
)

// jsonFormats writes the two batch responses directly. encoding/json would scan each result
// and timestamp again after its MarshalJSON, which costs more than the lookup in Redis.
func jsonFormats() map[string]huma.Format {
	format := huma.DefaultJSONFormat
	format.Marshal = func(w io.Writer, v any) error {
		switch body := v.(type) {
		case client.BatchResponse:
			return writeResults(w, body.Results, appendBatchResult)
		case client.LookupResponse:
			return writeResults(w, body.Results, appendLookupResult)
		default:
			return huma.DefaultJSONFormat.Marshal(w, v)
		}
	}
	return map[string]huma.Format{"application/json": format, "json": format}
}

func writeResults[T any](w io.Writer, results []T, appendOne func([]byte, *T) []byte) error {
	const usualSize, perWrite = 320, 100
	b := append(make([]byte, 0, usualSize*min(len(results), perWrite)), `{"results":[`...)
	for i := range results {
		if i > 0 {
			b = append(b, ',')
		}
		if b = appendOne(b, &results[i]); (i+1)%perWrite == 0 {
			if _, err := w.Write(b); err != nil {
				return err
			}
			b = b[:0]
		}
	}
	_, err := w.Write(append(b, "]}\n"...))
	return err
}

func appendBatchResult(b []byte, r *client.BatchResult) []byte {
	v := r.Verdict
	if v == nil || v.FirstSHA256 != "" || v.Reason != "" || v.Process != nil {
		return appendJSON(b, r)
	}
	b = appendText(b, `{"status":`, v.Status)
	b = strconv.AppendInt(append(b, `,"retryCount":`...), v.RetryCount, 10)
	b = strconv.AppendBool(append(b, `,"payloadHashDrift":`...), v.PayloadHashDrift)
	b = appendTime(b, `,"firstSeenAt":`, v.FirstSeenAt)
	b = appendText(b, `,"id":`, v.ID.String())
	b = appendText(b, `,"scope":`, v.Scope)
	if v.LedgerScope != "" {
		b = appendText(b, `,"ledgerScope":`, v.LedgerScope)
	}
	b = appendText(b, `,"key":`, v.Key)
	b = appendTime(b, `,"expiresAt":`, v.ExpiresAt)
	b = appendText(b, `,"answeredBy":`, v.AnsweredBy)
	return append(strconv.AppendBool(append(b, `,"sameAttempt":`...), v.SameAttempt), '}')
}

func appendLookupResult(b []byte, r *client.LookupResult) []byte {
	if b = strconv.AppendBool(append(b, `{"found":`...), r.Found); r.Found {
		b = appendText(b, `,"id":`, r.ID.String())
		b = appendTime(b, `,"firstSeenAt":`, r.FirstSeenAt)
		b = appendTime(b, `,"expiresAt":`, r.ExpiresAt)
	}
	return append(appendText(b, `,"answeredBy":`, r.AnsweredBy), '}')
}

func appendText(b []byte, name, text string) []byte {
	b = append(b, name...)
	for i := range len(text) {
		if c := text[i]; c < ' ' || c > '~' || c == '"' || c == '\\' || c == '<' || c == '>' || c == '&' {
			return appendJSON(b, text)
		}
	}
	return append(append(append(b, '"'), text...), '"')
}

// appendTime adds the milliseconds itself, because only time.RFC3339 has a fast formatter.
func appendTime(b []byte, name string, at client.Time) []byte {
	t := time.Time(at).UTC()
	b = t.AppendFormat(append(append(b, name...), '"'), time.RFC3339)
	zone := len(b) - 1
	b = strconv.AppendInt(b[:zone], int64(1000+t.Nanosecond()/1e6), 10)
	b[zone] = '.'
	return append(b, `Z"`...)
}

func appendJSON(b []byte, v any) []byte {
	text, _ := json.Marshal(v) // strings, verdicts and problems always encode
	return append(b, text...)
}

package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/config/clients"
	"dedupledger/internal/core/acl"
	"dedupledger/internal/feature/audit/records"
)

func newTopicsTail(p *program) *cobra.Command {
	var o records.TailOptions
	c := &cobra.Command{
		Use:   "tail TOPIC...",
		Short: "show the latest records of topics",
		Long: "Shows the latest committed records of all partitions in timestamp order: address, time, key and\n" +
			"headers. -v adds the payload, truncated to 64 KiB. Control characters are escaped.\n" +
			"-o jsonl prints one JSON object per record. -f also follows partitions added later.\n" +
			"The only required setting is kafka.brokers.",
		Example:     "  dedup topics tail duplicates dead-letter -n 5 -v -c /etc/dedup.yaml\n  dedup topics tail clean.as2 -f -o jsonl -c /etc/dedup.yaml",
		Annotations: map[string]string{formats: outputTable + " " + outputLines},
		Args:        arguments(cobra.MinimumNArgs(1)),
		RunE: func(c *cobra.Command, args []string) error {
			if o.Last < 0 || o.Last > records.MaxLast {
				return usage(c, fmt.Errorf("--lines %d: must be 0 to %d", o.Last, records.MaxLast))
			}
			cfg, err := p.load("kafka.brokers")
			if err != nil {
				return err
			}
			o.Topics, o.Payload = args, p.verbose
			o.Who = acl.Principal{Name: cfg.Kafka.Principal(), Bootstrap: strings.Join(cfg.Kafka.Brokers, ",")}
			o.Client = append(clients.KafkaOptions(cfg.Kafka), kgo.ClientID("dedup-ledger-tail"))
			show := showText
			if p.output == outputLines {
				show = showJSON
			}
			err = records.Tail(c.Context(), o, func(r records.TailRecord) error { return show(p.stdout, &r) })
			if err != nil && c.Context().Err() != nil && errors.Is(err, c.Context().Err()) {
				return nil // Ctrl-C is the normal way to stop
			}
			return clients.ExplainKafka(cfg.Kafka, err)
		},
	}
	c.Flags().IntVarP(&o.Last, "lines", "n", 10, "`N` records, at most 1000")
	c.Flags().BoolVarP(&o.Follow, "follow", "f", false, "keep printing new records until Ctrl-C")
	return c
}

// showText prints a record as text.
func showText(w io.Writer, r *records.TailRecord) error {
	var b strings.Builder
	size := strconv.Itoa(r.Size) + " bytes"
	if r.Size < 0 {
		size = "null"
	}
	key := "null"
	if r.Key != nil {
		key = escape(r.Key, false)
	}
	fmt.Fprintf(&b, "%s/%d/%d  %s  key %s  value %s\n", r.Topic, r.Partition, r.Offset, timeText(r.Timestamp), key, size)
	for _, h := range r.Headers {
		value := "null"
		if h.Value != nil {
			value = escape(h.Value, false)
		}
		fmt.Fprintf(&b, "  %s: %s\n", escape([]byte(h.Key), false), value)
	}
	if len(r.Value) > 0 {
		b.WriteString("  | " + strings.ReplaceAll(escape(r.Value, true), "\n", "\n  | ") + "\n")
		if more := r.Size - len(r.Value); more > 0 {
			fmt.Fprintf(&b, "  (%d bytes more)\n", more)
		}
	}
	_, err := io.WriteString(w, b.String())
	if err != nil {
		return fmt.Errorf("writing a record: %w", err)
	}
	return nil
}

func timeText(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }

// escape makes control characters and invalid UTF-8 safe for a terminal. With lines, it
// keeps newlines and tabs.
func escape(text []byte, lines bool) string {
	var b strings.Builder
	for len(text) > 0 {
		r, n := utf8.DecodeRune(text)
		switch {
		case lines && (r == '\n' || r == '\t'):
			b.WriteRune(r)
		case r == utf8.RuneError && n == 1:
			fmt.Fprintf(&b, `\x%02x`, text[0])
		case r == '\\' || strconv.IsPrint(r):
			b.WriteRune(r)
		default:
			quoted := strconv.QuoteRuneToASCII(r)
			b.WriteString(quoted[1 : len(quoted)-1])
		}
		text = text[n:]
	}
	return b.String()
}

// recordJSON is a record in jsonl output. Invalid UTF-8 goes in the Base64 fields.
type recordJSON struct {
	Place         string       `json:"place"`
	Timestamp     string       `json:"timestamp"`
	Key           *string      `json:"key"`
	KeyBase64     []byte       `json:"keyBase64,omitempty"`
	Headers       []headerJSON `json:"headers"`
	Size          int          `json:"size"` // -1: null
	Payload       *string      `json:"payload,omitempty"`
	PayloadBase64 []byte       `json:"payloadBase64,omitempty"`
}

type headerJSON struct {
	Name   string  `json:"name"`
	Value  *string `json:"value"`
	Base64 []byte  `json:"valueBase64,omitempty"`
}

// jsonText returns b as text if it is UTF-8 and as bytes otherwise. Null gives neither.
func jsonText(b []byte) (text *string, base64 []byte) {
	switch {
	case b == nil:
		return nil, nil
	case utf8.Valid(b):
		s := string(b)
		return &s, nil
	default:
		return nil, b
	}
}

func showJSON(w io.Writer, r *records.TailRecord) error {
	t := recordJSON{
		Place:     fmt.Sprintf("%s/%d/%d", r.Topic, r.Partition, r.Offset),
		Timestamp: timeText(r.Timestamp), Headers: []headerJSON{}, Size: r.Size,
	}
	t.Key, t.KeyBase64 = jsonText(r.Key)
	if len(r.Value) > 0 {
		t.Payload, t.PayloadBase64 = jsonText(r.Value)
	}
	for _, h := range r.Headers {
		out := headerJSON{Name: h.Key}
		out.Value, out.Base64 = jsonText(h.Value)
		t.Headers = append(t.Headers, out)
	}
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	if err := e.Encode(t); err != nil {
		return fmt.Errorf("writing a record: %w", err)
	}
	return nil
}

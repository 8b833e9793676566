package main

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"time"

	"dedupledger/bench/traffic"
)

const (
	tenants      = traffic.Scopes
	documentSize = 2000
)

// callCase is one kind of single call.
type callCase struct {
	name, title string
	status      string // of every answer
	slower      int    // it comes at the rate divided by this

	// subject returns the JSON members that say what call n is about.
	subject func(n int) string
	// prepare, if set, registers what the first calls will repeat.
	prepare func(ctx context.Context, s *stage, h *hub, calls int) error
}

func callCases() []callCase {
	return []callCase{
		{name: "cached", title: "A cached SEEN", status: "SEEN", slower: 1, subject: keyOf("cached"), prepare: registerCached},
		{name: "loop", title: "One looping key", status: "SEEN", slower: 1, subject: loopingKey, prepare: registerLooping},
		{name: "key", title: "A new key", status: "NEW", slower: 4, subject: keyOf("new")},
		{name: "document", title: "A new document", status: "NEW", slower: 4, subject: invoiceFrom(1e9)},
		{name: "resent", title: "A resent document", status: "SEEN", slower: 4, subject: invoiceFrom(0), prepare: registerResent},
	}
}

func keyOf(prefix string) func(n int) string {
	return func(n int) string {
		key := fmt.Sprint(prefix, n)
		return fmt.Sprintf(`"scope":"tenant%d:keys","key":"%s","payloadSha256":"%s"`, n%tenants, key, hexOf(key))
	}
}

func loopingKey(int) string { return keyOf("loop")(0) }

// invoiceFrom returns EDIFACT invoices whose numbers start at first.
func invoiceFrom(first int64) func(n int) string {
	flows := traffic.Flows()
	return func(n int) string {
		document := traffic.Interchange(&flows[n%tenants], first+int64(n), documentSize)
		document = bytes.Replace(document, []byte("ORDERS"), []byte("INVOIC"), 1)
		document = bytes.Replace(document, []byte("BGM+220"), []byte("BGM+380"), 1)
		return fmt.Sprintf(`"scope":"tenant%d:as2","document":"%s"`, n%tenants, base64.StdEncoding.EncodeToString(document))
	}
}

// attempt returns a request about subject with a new attempt ID.
func (h *hub) attempt(subject string) []byte {
	return fmt.Appendf(nil, `{%s,"attempt":"a%d"}`, subject, h.attempts.Add(1))
}

// call sends one request and requires the status.
func (s *stage) call(ctx context.Context, h *hub, subject, status string) error {
	answer, err := s.wires.post(ctx, h.Process.URL+"/v1/check-and-register", h.attempt(subject))
	if err == nil && !bytes.Contains(answer, []byte(`"status":"`+status+`"`)) {
		err = fmt.Errorf("%s did not answer %s: %s", h.name, status, answer)
	}
	return err
}

func registerCached(ctx context.Context, s *stage, h *hub, calls int) error {
	const batch = 500
	for first := 0; first < calls; first += batch {
		items := make([]json.RawMessage, batch)
		for i := range items {
			items[i] = h.attempt(keyOf("cached")(first + i))
		}
		body, err := json.Marshal(map[string]any{"items": items})
		if err != nil {
			return fmt.Errorf("writing a batch: %w", err)
		}
		if _, err := post(ctx, s.http, h.Process.URL+"/v1/check-and-register/batch", body); err != nil {
			return err
		}
	}
	return nil
}

func registerLooping(ctx context.Context, s *stage, h *hub, _ int) error {
	err := s.call(ctx, h, loopingKey(0), "NEW")
	<-time.After(settling) // until Redis has the key
	return err
}

func registerResent(ctx context.Context, s *stage, h *hub, calls int) error {
	const callers = 64
	invoice := invoiceFrom(0)
	_, err := closed(ctx, callers, time.Hour, int64(calls), func(ctx context.Context, n int64) error {
		return s.call(ctx, h, invoice(int(n)), "NEW")
	})
	return err
}

package idcheck

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
)

// fields are those of one record, by their names in an ID.
type fields map[string]string

func (f fields) record(offset int) *Record {
	rec := &kgo.Record{Topic: "orders", Offset: int64(offset), Key: []byte(f[recordKey])}
	value := map[string]any{}
	source := map[string]string{}
	for field, text := range f {
		if name, is := strings.CutPrefix(field, header); is {
			rec.Headers = append(rec.Headers, kgo.RecordHeader{Key: name, Value: []byte(text)})
		} else if name, is := strings.CutPrefix(field, "/source/"); is {
			source[name] = text
			value["source"] = source
		} else if field != recordKey {
			value[field[1:]] = text
		}
	}
	document, _ := json.Marshal(value)
	return &Record{Record: rec, Document: document, Scope: "default:orders"}
}

// sampleOf gives each record the verdict of a filter whose key is made of the parts.
func sampleOf(id string, ignored []string, all []fields) *Sample {
	s := &Sample{}
	firsts := map[string]string{}
	for i, f := range all {
		r := f.record(i)
		r.Ignored = ignored
		var parsed Sample
		parsed.Add(r)
		r.MessageKey = parsed.records[0].keyOf(partsOf(id))
		payload := parsed.records[0].keyOf([]string{wholeValue})

		switch first, known := firsts[r.MessageKey]; {
		case r.MessageKey == "":
			r.Verdict = ledger.Invalid
			r.Reason = "json.pointer_not_found"
		case !known:
			r.Verdict = ledger.New
			firsts[r.MessageKey] = payload
		case first == payload:
			r.Verdict = ledger.Seen
		default:
			r.Verdict = ledger.Drift
		}
		s.Add(r)
	}
	return s
}

// sent returns 20 events, of which every fourth comes twice. attempt numbers all records.
func sent(record func(event, attempt int) fields) (all []fields) {
	for event := range 20 {
		all = append(all, record(event, len(all)))
		if event%4 == 0 {
			all = append(all, record(event, len(all)))
		}
	}
	return all
}

func number(n int) string { return fmt.Sprint(n) }
func random(n int) string { return uuid.NewSHA1(uuid.Nil, fmt.Append(nil, n)).String() }
func clock(n int) string  { return fmt.Sprintf("2026-01-05T09:%02d:00Z", n) }

func oneOf(n int, words ...string) string { return words[n%len(words)] }

func TestCheck(t *testing.T) {
	t.Parallel()
	tickets := sent(func(e, _ int) fields {
		return fields{"/ticket": number(e / 2), "/state": oneOf(e, "open", "done"), "header:hook": random(e)}
	})
	attempts := sent(func(e, a int) fields { return fields{"/eventId": number(e), "/sendId": random(a), "/sentAt": clock(a)} })
	readings := sent(func(e, a int) fields { return fields{"/at": clock(e), "header:Relay": number(a)} })
	beats := sent(func(e, _ int) fields { return fields{"/pump": number(e % 3), "/at": clock(e)} })
	typed := sent(func(e, _ int) fields {
		return fields{"/id": number(e / 2), "header:kind": oneOf(e, "a/made", "a/paid")}
	})
	tenants := sent(func(e, _ int) fields {
		return fields{"/id": number(e / 2), "header:X-Tenant": oneOf(e, "acme", "birch")}
	})
	keyed := sent(func(e, _ int) fields { return fields{"/id": number(e / 2), recordKey: oneOf(e, "acme", "birch")} })
	randomKeys := sent(func(e, a int) fields { return fields{"/id": number(e), recordKey: random(a)} })
	equal := sent(func(e, _ int) fields { return fields{"/step": number(e % 2), "header:id": random(e)} })
	events := sent(func(e, _ int) fields { return fields{"/specversion": "1.0", "/source": "/a", "/id": number(e)} })
	rooms := sent(func(e, _ int) fields {
		return fields{"/no": number(e % 17), "/room": number(e / 17), "/text": number(e)}
	})
	doors := sent(func(e, _ int) fields { return fields{"/state": oneOf(e, "open", "shut"), recordKey: "door"} })
	retry := func(changes fields) []fields {
		all := sent(func(e, _ int) fields { return fields{"/id": number(e), "/total": "5", "header:host": "a"} })
		for i := 1; i < len(all); i += 5 {
			maps.Copy(all[i], changes)
		}
		return all
	}
	oneCorrection := append(retry(nil), fields{"/id": "1", "/total": "6"}, fields{"/id": "1", "/total": "6"})
	var unplaced []fields
	for n := range 12 {
		unplaced = append(unplaced, fields{recordKey: fmt.Sprint(n % 3), "/id": fmt.Sprint(n % 3), "/on": fmt.Sprint(n / 3 % 2), "/op": "u", "/source/table": "lamps"})
	}

	for name, c := range map[string]struct {
		id      string
		records []fields
		ignored []string
		cause   Cause
		remedy  Remedy
	}{
		"an empty topic":                {id: "/id"},
		"an event's ID":                 {id: "header:hook", records: tickets},
		"an entity's ID":                {id: "/ticket", records: tickets, cause: OtherValue, remedy: Remedy{ID: "header:hook"}},
		"retries with new fields":       {id: "/eventId", records: attempts},
		"an attempt's ID":               {id: "/sendId", records: attempts, cause: RetriesPass, remedy: Remedy{ID: "/eventId"}},
		"the content of such retries":   {id: "content", records: attempts, cause: RetriesPass, remedy: Remedy{ID: "/eventId"}},
		"a header that never repeats":   {id: "header:relay", records: readings, cause: RetriesPass, remedy: Remedy{ID: "content"}},
		"content beside such a header":  {id: "content", records: readings},
		"events that differ in a time":  {id: "/pump", records: beats, cause: MostlyHeld, remedy: Remedy{ID: "/at,/pump", Ignore: []string{"/at"}}},
		"an ignored time":               {id: "/pump", records: beats, ignored: []string{"/at"}},
		"a type in a header":            {id: "/id", records: typed, cause: OtherEnvelope, remedy: Remedy{ID: "/id,header:kind"}},
		"a tenant in a header":          {id: "/id", records: tenants, cause: OtherEnvelope, remedy: Remedy{Tenant: "header:X-Tenant"}},
		"a tenant in the record key":    {id: "/id", records: keyed, cause: OtherEnvelope, remedy: Remedy{ID: "/id,record-key"}},
		"a new record key in a retry":   {id: "/id,record-key", records: randomKeys, cause: RetriesPass, remedy: Remedy{ID: "/id", Tenant: "none"}},
		"an ID without such a key":      {id: "/id", records: randomKeys},
		"equal events":                  {id: "header:id", records: equal},
		"the content of equal events":   {id: "content", records: equal, cause: OtherEnvelope, remedy: Remedy{ID: "header:id"}},
		"a CloudEvent's id":             {id: "/id", records: events, cause: PartOfEvent, remedy: Remedy{ID: "/source,/id"}},
		"a number per room":             {id: "/no", records: rooms, cause: OtherValue, remedy: Remedy{ID: "/room,/no"}},
		"a state that returns":          {id: "/state,record-key", records: doors, cause: ChangeBack},
		"changes without a position":    {id: "content", records: unplaced, cause: NoPosition},
		"a mistyped ID":                 {id: "/ID", records: keyed[:2], cause: DeadLetters, remedy: Remedy{ID: "/id"}},
		"a tracing header":              {id: "header:x-b3-spanid", cause: Tracing},
		"one correction, twice":         {id: "/id", records: oneCorrection},
		"changes in many retries":       {id: "/id", records: retry(fields{"/total": "6"}), cause: OtherValue, remedy: Remedy{ID: "/total,/id"}},
		"changes beside a counter":      {id: "/id", records: retry(fields{"/total": "6", "/attempt": "2"})},
		"changes beside a retry header": {id: "/id", records: retry(fields{"header:host": "b", "header:x-redelivered": "yes"})},
		"a header that a copy gains":    {id: "/id", records: retry(fields{"header:via": "b"})},
		"a header in another case":      {id: "/id", records: []fields{{"/id": "1", "header:A": "x"}, {"/id": "1", "header:A": "x", "header:a": "y"}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := sampleOf(c.id, c.ignored, c.records).Check(Topic{ID: c.id, Tenant: noTenant}).Refusal
			if c.cause == "" {
				require.Nil(t, r)
				return
			}
			require.NotNil(t, r)
			require.Equal(t, c.cause, r.Cause, r)
			require.Equal(t, c.remedy, r.Remedy, r)
		})
	}
}

func TestARefusalNamesRecordsFieldsAndRemedy(t *testing.T) {
	t.Parallel()
	records := sent(func(e, _ int) fields {
		return fields{"/id": number(e / 2), "/step": number(e % 2), "/\x1b[2J": number(e % 2)}
	})
	said := sampleOf("/id", nil, records).Check(Topic{ID: "/id"}).Refusal.String()
	require.Regexp(t, `^10 of 25 .* orders/0/0 and orders/0/2 .*/step.* /step,/id `, said)
	require.NotContains(t, said, "\x1b")
}

func TestFewDeadLettersAreCounted(t *testing.T) {
	t.Parallel()
	result := sampleOf("/id", nil, []fields{{"/id": "1"}, {"/id": "2"}, {"/no": "3"}}).Check(Topic{ID: "/id"})
	require.Equal(t, Result{Records: 3, DeadLetters: 1}, result)
}

func TestChangesNeedAPosition(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		op        string
		positions int
		refused   bool
	}{{"u", 10, false}, {"u", 9, true}, {"r", 1, false}} {
		records := sent(func(e, _ int) fields {
			return fields{"/op": c.op, "/row": number(e), "/source/at": number(e % c.positions)}
		})
		result := sampleOf(wholeValue, nil, records).Check(Topic{ID: debezium})
		require.Equal(t, c.refused, result.Refusal != nil, c)
	}
}

func TestACompactedTopicNeedsMoreThanItsRecordKey(t *testing.T) {
	t.Parallel()
	for _, key := range []string{"17", "cust-17", "\x00\x00\x00\x11"} {
		records := []fields{{recordKey: key, "/id": "17", "/version": "4"}}
		for id, refused := range map[string]bool{"/id": true, "record-key": true, "content": true, "/id,/version": false} {
			s := sampleOf(id, nil, records)
			require.Equal(t, refused, s.Check(Topic{ID: id, Compacted: true}).Refusal != nil, id)
			require.Nil(t, s.Check(Topic{ID: id}).Refusal, id)
		}
	}
}

func TestTenantsAreFound(t *testing.T) {
	t.Parallel()
	const id = "/id,record-key"
	s := sampleOf(id, nil, sent(func(e, _ int) fields {
		return fields{"/id": number(e), recordKey: oneOf(e, "acme", "birch"), "/tenantId": "7"}
	}))
	require.Equal(t, Result{Records: 25, Tenant: "/tenantId", MayBeTenant: recordKey}, s.Check(Topic{ID: id, Tenant: noTenant}))
	require.Equal(t, Result{Records: 25}, s.Check(Topic{ID: id, Tenant: "header:shop"}))
}

package consumer

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"

	"github.com/twmb/franz-go/pkg/kgo"
)

// change is an entry of a database's log. A value of 0 deletes the row.
type change struct{ row, lsn, before, after int }

// drawRows returns what Debezium sends with its defaults. After a restart it repeats changes
// from its last stored position, with new processing times.
func drawRows(seed uint64) []story {
	const rows, changes = 6, 60
	random := rand.New(rand.NewPCG(seed, 2))
	stories, values := make([]story, rows), make([]int, rows)
	for i := range stories {
		stories[i] = story{kind: "row", id: fmt.Sprintf("row-%d-%d", seed, i)}
	}
	var log []change
	for now := range changes {
		c := change{row: random.IntN(rows), lsn: 100 + now, after: random.IntN(3)}
		if c.before = values[c.row]; c.after == c.before {
			c.after = (c.after + 1) % 3
		}
		values[c.row], log = c.after, append(log, c)
		c.send(&stories[c.row], now, false)
		if random.IntN(8) == 0 || now == changes-1 {
			for _, c := range log[max(0, len(log)-1-random.IntN(20)):] {
				c.send(&stories[c.row], changes+now, true)
			}
		}
	}
	return stories
}

func (c change) send(s *story, now int, again bool) {
	image := func(value int) string {
		if value == 0 {
			return "null"
		}
		return fmt.Sprintf(`{"id":%q,"value":%d}`, s.id, value)
	}
	op := map[bool]string{true: "c", false: "u"}[c.before == 0]
	if c.after == 0 {
		op = "d"
	}
	key := fmt.Appendf(nil, `{"id":%q}`, s.id)
	value := fmt.Appendf(nil, `{"before":%s,"after":%s,"source":{"connector":"postgresql","ts_ms":%[3]d,"sequence":"[\"%[4]d\",\"%[3]d\"]","lsn":%[3]d},`+
		`"transaction":null,"op":%[5]q,"ts_ms":%[4]d,"ts_us":%[4]d000,"ts_ns":%[4]d000000}`, image(c.before), image(c.after), c.lsn, 1000+now, op)
	what := fmt.Sprintf("%s %d @%d", op, c.after, c.lsn)
	if again {
		what += " again"
	}
	s.records = append(s.records, sent{&kgo.Record{Key: key, Value: value}, what, again})
	if op == "d" {
		s.records = append(s.records, sent{&kgo.Record{Key: key}, "tombstone", again})
	}
}

// mirror keeps a copy of the table. It deletes a row for a delete event and for a tombstone.
func mirror(s state, r *kgo.Record) {
	var key struct{ ID string }
	var event struct{ After struct{ Value int } }
	_, _ = json.Unmarshal(r.Key, &key), json.Unmarshal(r.Value, &event) // a tombstone leaves 0
	s[key.ID] = event.After.Value
}

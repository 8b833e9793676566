package try

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// completeKey gives the ith record of the batch the key that depends on earlier records, as the filter does.
func (j *judge) completeKey(ctx context.Context, i int, rec *kgo.Record) (err error) {
	j.streams.Add(rec, &j.batch[i], func(r *ledger.Registration) bool {
		found, _ := j.memory.Find(r, r.Keys)
		return found != nil && !found.HasBytes(&r.PayloadSHA256)
	}, func(rec *kgo.Record) []byte {
		value, failed := j.decoders[0].Value(ctx, rec)
		err = errors.Join(err, failed)
		return value
	})
	return err
}

// changeStream counts the sampled records that come from Debezium.
type changeStream struct {
	envelopes, flattened int
	keyless              int // whose table has no primary key
	unplaced             int // whose source names no position
	byBinlog             int // envelopes that only a file of one MySQL server places
}

// add examines a parsed value. Debezium names the schema of a row TOPIC.Value, and the
// transformation that flattens its events can add fields such as __op.
func (c *changeStream) add(root any, asChange msgkey.Code) {
	row, _ := root.(map[string]any)
	schema, _ := row["schema"].(map[string]any)
	if payload, wrapped := row["payload"].(map[string]any); wrapped && schema != nil {
		row = payload
	}
	name, _ := schema["name"].(string)
	op, _ := row["op"].(string)
	source, _ := row["source"].(map[string]any)
	switch {
	case asChange == "":
		c.envelopes++
		if source["file"] != nil && source["gtid"] == nil {
			c.byBinlog++
		}
	case asChange == msgkey.DebeziumNoRecordKey:
		c.keyless++
	case len(op) == 1 && len(source) > 0:
		c.unplaced++
	case strings.HasSuffix(name, ".Value"), row["__op"] != nil, row["__deleted"] != nil, row["__source_ts_ms"] != nil:
		c.flattened++
	}
}

// adviseOnChanges replaces the suggestions for a topic that Debezium writes. No field
// identifies a change: a row's ID repeats, and so does the log position within a COPY.
func (r *Report) adviseOnChanges(s *sample, keyedByChange bool) (isChangeStream bool) {
	switch {
	case 2*s.changes.envelopes > len(s.records):
		r.Suggestions = nil
		if f := s.fields[rules.IDDebezium]; f != nil && r.Sampled > 0 {
			r.Suggestions = []Suggestion{f.suggestion()}
		}
		if s.changes.byBinlog > 0 {
			r.Findings = append(r.Findings, "These changes have no GTID, so nothing identifies one that another MySQL server repeats after a failover; set gtid_mode=ON.")
		}
		if !keyedByChange && r.Suggestions == nil {
			r.Findings = append(r.Findings, fmt.Sprintf("%s holds Debezium's change events, and any other key can hold back real changes; "+
				"use --id debezium, which is extractors: [debezium] in a file", r.Topic))
		}
	case 2*s.changes.keyless > len(s.records):
		r.Sampled, r.Suggestions = 0, nil
		if !slices.ContainsFunc(r.Reasons, func(why Reason) bool { return why.Code == string(msgkey.DebeziumNoRecordKey) }) {
			r.Findings = append(r.Findings, fmt.Sprintf("%s holds Debezium's change events of a table without a primary key, so equal rows cannot be told "+
				"from copies; set message.key.columns in the connector to a unique column, and use --id debezium", r.Topic))
		}
	case 2*s.changes.unplaced > len(s.records):
		r.Sampled = 0
		r.Suggestions = nil
		r.Findings = append(r.Findings, fmt.Sprintf("%s holds changes whose source names no position in a log, so a row that changes back "+
			"looks like a copy, and no ID is safe; have the connector write the position", r.Topic))
	case 2*s.changes.flattened > len(s.records):
		r.Sampled, r.Suggestions = 0, nil
		r.Findings = append(r.Findings, fmt.Sprintf("%s seems to hold flattened Debezium records, which have no identity: a row that changes back "+
			"looks like a copy; filter the envelopes with --id debezium, and flatten them afterwards", r.Topic))
	default:
		return false
	}
	return true
}

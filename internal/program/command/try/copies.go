package try

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
	"dedupledger/topics/msgkey"
)

// copies compares the sampled duplicates with their originals.
type copies struct {
	originals map[[2]string]original // by scope and key
	latest    map[[32]byte]int       // by record key: the number of its last NEW record
	passed    int

	held, otherRecordKey, returned int
	reviewed, restamped            int
	stamps                         []string // pointers of the fields in which restamped copies differ
}

type original struct {
	number    int
	recordKey [32]byte
	payload   [32]byte
	document  []byte // nil if it is large
}

const maxStamps = 5

func (c *copies) add(rec *kgo.Record, document []byte, r *ledger.Registration, v *verdict) {
	this := original{recordKey: msgkey.PayloadSHA256(rec.Key), payload: r.PayloadSHA256}
	if len(document) <= maxDocument {
		this.document = bytes.Clone(document)
	}
	if v.Verdict == ledger.New {
		c.passed++
		this.number, c.latest[this.recordKey] = c.passed, c.passed
		for _, k := range r.Keys {
			c.originals[[2]string{r.Account, k.Key}] = this
		}
		return
	}
	first, known := c.originals[[2]string{r.Account, v.key}]
	if !known || v.reason == ledger.ReasonCorrection {
		return
	}
	c.held++
	scheme, _, _ := strings.Cut(v.key, ":")
	if first.recordKey != this.recordKey && slices.Contains([]string{msgkey.JSON, msgkey.Headers, msgkey.Content}, scheme) {
		c.otherRecordKey++
	}
	if first.recordKey == this.recordKey && c.latest[this.recordKey] > first.number && mayNameState(v.key, rec.Key) {
		c.returned++
	}
	isEqual := first.payload == this.payload // a file without an ID is DRIFT even then
	if v.Verdict != ledger.Drift || isEqual || v.reason == ledger.ReasonRepeated || v.reason == ledger.ReasonDropped {
		return
	}
	c.reviewed++
	if stamps, only := changedTimes("", parse(first.document), parse(this.document)); only && len(stamps) > 0 {
		c.restamped++
		c.stamps = slices.Compact(slices.Sorted(slices.Values(append(c.stamps, stamps...))))
		c.stamps = c.stamps[:min(len(c.stamps), maxStamps)]
	}
}

// mayNameState reports whether a key is an entity's content, or its record key and some fields.
func mayNameState(key string, recordKey []byte) bool {
	return len(recordKey) > 0 &&
		(strings.HasPrefix(key, msgkey.Content+":") || strings.HasPrefix(key, msgkey.Encode(msgkey.JSON, msgkey.Field{string(recordKey)})+"/"))
}

var (
	timeValue = regexp.MustCompile(`\d\d:\d\d|^1\d{9}(\d{3}){0,3}(\.\d+)?$`) // a time of day, or since 1970
	timeName  = regexp.MustCompile(`(?i:[/_](ts|at|time)|timestamp)$|[a-z](At|Time)$`)
)

// changedTimes returns the pointers of the times that differ, and whether nothing else does.
func changedTimes(pointer string, a, b any) (stamps []string, only bool) {
	if reflect.DeepEqual(a, b) {
		return nil, true
	}
	switch was := a.(type) {
	case string, json.Number:
		return []string{pointer}, pointer != "" && (timeName.MatchString(pointer) || timeValue.MatchString(fmt.Sprint(was)))
	case map[string]any:
		is, _ := b.(map[string]any)
		if len(is) != len(was) || strings.Count(pointer, "/") == maxDepth {
			return nil, false
		}
		for name := range was {
			more, only := changedTimes(child(pointer, name), was[name], is[name])
			if !only || len(more) > 0 && !typable(name) {
				return nil, false
			}
			stamps = append(stamps, more...)
		}
		return stamps, true
	}
	return nil, false
}

func (c *copies) warn(r *Report) {
	const tooFew = 5
	const cost = "each would open a review item, which also keeps its key from the purge"
	switch {
	case 2*c.restamped > c.reviewed:
		r.Warnings = append(r.Warnings, fmt.Sprintf("%d of %d sampled duplicates of %s differ from their original only in a time: "+cost+
			"; if they are repeats, set hash_ignore: [%s] or on_drift: drop", c.restamped, c.held, r.Topic, strings.Join(c.stamps, ", ")))
	case r.warnOfCoarseKey():
	case c.reviewed > tooFew && 10*c.reviewed >= 9*c.held:
		r.Warnings = append(r.Warnings, fmt.Sprintf("%d of %d sampled duplicates of %s differ from their original: "+cost+
			"; if repeats carry their own timestamp, set hash_ignore or on_drift: drop", c.reviewed, c.held, r.Topic))
	}
	if c.returned > 0 {
		r.Warnings = append(r.Warnings, fmt.Sprintf("%d of %d sampled duplicates of %s follow a newer value of their record key: if they are changes back, as in "+
			"open, shut, open, the consumer would keep the wrong state; add a time or sequence number to the key, or shorten --window", c.returned, c.held, r.Topic))
	}
	if c.otherRecordKey > 0 {
		r.Warnings = append(r.Warnings, fmt.Sprintf("%d of %d sampled duplicates of %s have another record key than their original, and would be held; "+
			"if they are about other entities, add record-key to --key, which is with_record_key: true in a file", c.otherRecordKey, c.held, r.Topic))
	}
}

package invariants

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestCorrectionsOnce(t *testing.T) {
	t.Parallel()
	judge := func(kinds ...Kind) error {
		o := NewObservation()
		for i, kind := range kinds {
			at, reason := Place{Offset: int64(i)}, "drift.repeated"
			if kind == Clean {
				reason = "correction"
			}
			o.Sent[at] = &Sent{Key: "a:b", Value: []byte("changed"), Want: Want{Key: "k", Pass: true}}
			o.Outputs = append(o.Outputs, &Output{Kind: kind, Origin: at, Record: &kgo.Record{Headers: []kgo.RecordHeader{
				{Key: "dedup-status", Value: []byte("DRIFT")}, {Key: "dedup-reason", Value: []byte(reason)},
			}}})
		}
		return errors.Join(CorrectionsOnce(o)...)
	}
	require.NoError(t, judge(Duplicates, Clean, Duplicates))
	require.ErrorContains(t, judge(Clean, Clean), "law 2")
	require.ErrorContains(t, judge(Duplicates), "law 3")
}

func TestVersionsNamed(t *testing.T) {
	t.Parallel()
	judge := func(ofFirst, ofCorrection string) error {
		o := NewObservation()
		for i, headers := range []map[string]string{
			{"dedup-status": "NEW", "dedup-id": "first", "dedup-version-of": ofFirst},
			{"dedup-status": "DRIFT", "dedup-reason": "correction", "dedup-id": "second", "dedup-version-of": ofCorrection},
		} {
			at, r := Place{Offset: int64(i)}, &kgo.Record{}
			for name, value := range headers {
				r.Headers = append(r.Headers, kgo.RecordHeader{Key: name, Value: []byte(value)})
			}
			o.Sent[at] = &Sent{Key: "a:b", Want: Want{Key: "hdr:k"}}
			o.Outputs = append(o.Outputs, &Output{Kind: Clean, Origin: at, Record: r})
		}
		return errors.Join(VersionsNamed(o)...)
	}
	require.NoError(t, judge("", "first"))
	require.ErrorContains(t, judge("", ""), `wanted "first"`)
	require.ErrorContains(t, judge("", "second"), `wanted "first"`)
	require.ErrorContains(t, judge("first", "first"), `wanted ""`)
}

package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/bench/traffic"
)

func TestTheSameJobMustBeDoneWhole(t *testing.T) {
	t.Parallel()
	const (
		first  = "status=NEW id=a origin=raw/0/0"
		resend = "status=SEEN origin=raw/0/1 first-id=a first-origin=raw/0/0"
	)
	w := workload{size: valueSize, scopes: scopes}
	flows := traffic.Flows()
	output := func(n int64, headers string) *kgo.Record {
		r := w.record(flows, n)
		for header := range strings.FieldsSeq(headers) {
			name, value, _ := strings.Cut(header, "=")
			r.Headers = append(r.Headers, kgo.RecordHeader{Key: "dedup-" + name, Value: []byte(value)})
		}
		return r
	}
	read := func(clean *kgo.Record, duplicates ...*kgo.Record) *sameJobOutputs {
		o := newSameJobOutputs([]uint32{checksum(w.record(flows, 0))})
		o.addClean(clean)
		for _, r := range duplicates {
			o.addDuplicate(r)
		}
		return o
	}

	right := read(output(0, first), output(0, resend))
	require.NoError(t, right.err(1))
	right.addDeadLetter(output(0, ""))
	require.Error(t, right.err(1))

	for name, o := range map[string]*sameJobOutputs{
		"no headers in clean":    read(output(0, ""), output(0, resend)),
		"a resend is dropped":    read(output(0, first)),
		"a resend is doubled":    read(output(0, first), output(0, resend), output(0, resend)),
		"another message":        read(output(0, first), output(1, resend)),
		"another verdict":        read(output(0, first), output(0, resend+" status=DRIFT")),
		"another first copy":     read(output(0, first), output(0, resend+" first-id=b")),
		"a resend of its record": read(output(0, first), output(0, resend+" origin=raw/0/0")),
	} {
		require.Error(t, o.err(1), name)
	}
}

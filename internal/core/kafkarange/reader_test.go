package kafkarange

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/testtopic"
)

// transactionalLog writes "a", a commit marker, "b", an abort marker, "c", a commit
// marker and "d", whose transaction stays open.
func transactionalLog(t *testing.T) (topic string, o Options, adm *kadm.Client) {
	t.Helper()
	services, err := devservices.Start(t.Context(), devservices.Options{})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, services.Close()) })
	topic, seeds := "range-"+uuid.NewString(), kgo.SeedBrokers(services.KafkaBrokers...)
	cl, err := kgo.NewClient(seeds, kgo.TransactionalID(topic), kgo.TransactionTimeout(10*time.Minute))
	require.NoError(t, err)
	t.Cleanup(cl.Close)
	adm = kadm.NewClient(cl)
	_, err = testtopic.Create(t.Context(), adm, 1, 1, nil, topic)
	require.NoError(t, err)
	t.Cleanup(func() { _, _ = adm.DeleteTopic(context.WithoutCancel(t.Context()), topic) })
	for _, value := range []string{"a", "b", "c", "d"} {
		require.NoError(t, cl.BeginTransaction())
		require.NoError(t, cl.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Value: []byte(value)}).FirstErr())
		if value != "d" {
			require.NoError(t, cl.EndTransaction(t.Context(), value != "b"))
		}
	}
	return topic, Options{Client: []kgo.Opt{seeds, kgo.FetchIsolationLevel(kgo.ReadCommitted())}}, adm
}

func TestRanges(t *testing.T) {
	t.Parallel()
	topic, o, adm := transactionalLog(t)
	read := func(from, to int64, o Options) (values string, err error) {
		err = Each(t.Context(), []Range{{topic, 0, from, to}}, o, func(r *kgo.Record) error {
			values += string(r.Value)
			return nil
		})
		return values, err
	}
	for span, want := range map[[2]int64]string{{0, 6}: "ac", {0, 4}: "a", {0, 3}: "a", {1, 5}: "c", {5, 6}: "", {2, 2}: ""} {
		got, err := read(span[0], span[1], o)
		require.NoError(t, err, span)
		require.Equal(t, want, got, span)
	}

	r, err := Open([]Range{{topic, 0, 0, 3}}, o)
	require.NoError(t, err)
	defer r.Close()
	for !r.Done() {
		_, err := r.Poll(t.Context())
		require.NoError(t, err)
	}
	require.EqualValues(t, 3, r.Next(topic, 0), "later records do not move it past the range")

	impatient := o
	impatient.Silence, impatient.Silent = 50*time.Millisecond, errors.New("silent")
	_, err = read(6, 7, impatient)
	require.ErrorIs(t, err, impatient.Silent, "behind an open transaction")

	var before kadm.Offsets
	before.AddOffset(topic, 0, 4, -1)
	deleted, err := adm.DeleteRecords(t.Context(), before)
	require.NoError(t, errors.Join(err, deleted.Error()))
	_, err = read(0, 6, o)
	require.ErrorIs(t, err, kerr.OffsetOutOfRange, "deleted records are not skipped in silence")
}

func TestOutputsAfter(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		start, end, stored, from int64
		gone                     bool
	}{
		"in the log":              {2, 9, 5, 5, false},
		"at the end":              {9, 9, 9, 9, false},
		"only the marker deleted": {9, 9, 8, 9, false},
		"an output deleted":       {9, 9, 7, 9, true},
		"the log went on":         {9, 11, 8, 9, true},
		"recreated":               {1, 4, 8, 1, false},
	} {
		unread, gone := OutputsAfter(Range{"clean", 0, c.start, c.end}, c.stored)
		require.Equal(t, Range{"clean", 0, c.from, c.end}, unread, name)
		require.Equal(t, c.gone, gone != "", name)
	}
}

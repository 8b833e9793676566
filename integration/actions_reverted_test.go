package integration

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAPlainMessageThatUndoesAReleaseIsReviewed(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Partitions: 1, Unprepared: true}), true)
	o.f = o.start(t, 0, oneSession)
	raw := o.raw[0]
	require.Equal(t, "NEW DRIFT", o.verdictsOfPlain(t, raw, orderOf(1, 20), orderOf(1, 10)))
	o.resent(t, "release", raw+"/0/1")

	require.Equal(t, "drift.reverted", o.outputsOf(t, raw, orderOf(1, 20))[2].Reason)
	o.resent(t, "release", raw+"/0/2")
	require.Equal(t, "drift.reverted", o.outputsOf(t, raw, orderOf(1, 10))[3].Reason)
	o.resent(t, "release", raw+"/0/3")

	var values []string
	for _, rec := range o.committedIn(t, o.clean[0]) {
		values = append(values, string(rec.Value))
	}
	require.Equal(t, []string{`{"total":20}`, `{"total":10}`, `{"total":20}`, `{"total":10}`}, values)
	o.f.term(t)
}

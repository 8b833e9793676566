package integration

import (
	"testing"

	"github.com/stretchr/testify/require"
)

//suite:full
func TestSkipWhenOnlyTheMarkerIsGone(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1})
	b.loseOnlyTheMarker(t)
	b.produce(t, in0(order("acme:edifact", "3", 5)))
	b.act(t, 0, "resumes at 3 instead of 2", nil, "skip", b.raw[0]+"/0", "--to", "3")
}

// loseOnlyTheMarker leaves a position whose stored offset in clean is that of the last
// transaction marker. Retention has emptied clean and the group is gone, so the filter
// must read the outputs before it starts.
func (b *bundle) loseOnlyTheMarker(t *testing.T) {
	t.Helper()
	f := b.start(t, 0, oneSession)
	for _, number := range []string{"1", "2"} {
		b.produce(t, in0(order("acme:edifact", number, 5)))
		b.awaitOutputs(t)
		b.awaitSQL(t, `select w_offset = $1::text::bigint from dedup_position`, number)
	}
	f.kill(t)
	b.vacate(t)
	b.asOwner(t, `update dedup_position set outputs = jsonb_set(outputs, array[$1::text, '0'], '3')`, b.clean[0]) // as before the next listing
	b.deleteRecords(t, b.clean[0], 0, 4)
	_, err := b.admin.DeleteGroup(t.Context(), b.group)
	require.NoError(t, err)
}

//suite:full
func TestDoctorLeavesAnEmptiedOutputAlone(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1, Unprepared: true})
	operate(t, b, true)
	b.letCompare(t)
	b.loseOnlyTheMarker(t)
	require.Contains(t, b.doctor(t, 0), "transactions work")

	f := b.start(t, 0, oneSession)
	b.produce(t, in0(order("acme:edifact", "1", 5)))
	b.awaitOutputAt(t, 0, 2, "SEEN")
	f.term(t)
}

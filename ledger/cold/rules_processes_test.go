package cold_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger/cold"
)

func TestTheNotesOfProcessesAreBounded(t *testing.T) {
	t.Parallel()
	b := setup(t)
	l := b.open(cold.Config{})
	b.exec(`insert into dedup_flows select n, now() - make_interval(days => n) from generate_series(1, 1500) n`)
	b.exec(`insert into dedup_process values ('killed', '1', now() - interval '2 hours'), ('running', '1', now())`)

	for range 2 {
		require.NoError(t, l.NoteProcess(t.Context(), "new", "edited"))
	}
	const names = `select string_agg(name, ' ' order by name) from dedup_process`
	require.Equal(t, "new running", b.one(names))

	require.NoError(t, l.ForgetProcess(t.Context(), "new"))
	require.Equal(t, "running", b.one(names))
	usage, err := l.Usage(t.Context())
	require.NoError(t, err)
	require.Len(t, usage.Flows, 1000)
	require.Equal(t, []string{"edited", "1"}, usage.Flows[:2])
}

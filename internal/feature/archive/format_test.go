package archive

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

// testdata/format1 is an archive as the first writer of format 1 left it, with page indexes.
// Never regenerate it.
func TestStoredArchiveStaysReadable(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	require.NoError(t, os.CopyFS(f.dir, os.DirFS("testdata/format1")))
	m, err := f.readManifest(t.Context(), 1, "")
	require.NoError(t, err)
	f.sql("update dedup_meta set ledger_id = $1", m.Ledger)
	f.adopt()
	f.fill(april, 12).run(RunOptions{})
	require.Empty(t, f.problems())
	requireLookUp(t, f.searcher(), "hdr:6", 2, "")
	f.restore()
	want, err := os.ReadFile("testdata/format1.rows")
	require.NoError(t, err)
	require.Equal(t, string(want), f.rows("dedup_restored_2019_03")+"\n"+f.rows("dedup_restored_2019_03_sighting")+"\n")
}

// A resumed run recognizes its uploads by their hash.
func TestReusedEncoderWritesTheSameFile(t *testing.T) {
	t.Parallel()
	c, err := newCodec(kindSighting, []column{{"scope", "text"}, {"key", "text"}, {"payload_sha256", "bytea"}, {"at", "timestamptz"}, {"n", "int4"}})
	require.NoError(t, err)
	random, reused := rand.New(rand.NewPCG(1, 2)), c.newEncoder()
	for round, rows := range []int{groupRows + 1, 1, 200, 3, groupRows, 65, 7, 500, 13, 64} {
		var tuples []byte
		for range rows {
			n := binary.BigEndian.AppendUint64(nil, random.Uint64N(1<<50))
			values := [][]byte{fmt.Append(nil, n[7]%5), fmt.Appendf(nil, "%x", n), n, n, n[:4]}
			values[round%len(values)], values[random.IntN(len(values))] = nil, nil
			tuples = appendTuple(tuples, values)
		}
		want, err := c.newEncoder().writeFile(tuples)
		require.NoError(t, err)
		got, err := reused.writeFile(tuples)
		require.NoError(t, err)
		require.Equal(t, hashOf(want), hashOf(got), "%d rows", rows)
		var decoded bytes.Buffer
		require.NoError(t, c.decode(got, &decoded))
		require.Equal(t, hashOf(tuples), hashOf(decoded.Bytes()))
	}
}

func TestRowsAreSortedByScopeThenKey(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 30)
	f.sql(`update dedup_ledger set scope = scope || (array['', '-', 'h', 'z'])[origin_partition + 1];
		update dedup_sighting set scope = case when key is null or row_key < 'hdr:5' then 'acme:as2' else 'acme:as2-' end`)
	for _, s := range monthSources(march) {
		columns, err := f.columnsOf(t.Context(), s.table)
		require.NoError(t, err)
		pairs := "array(select (scope, key)" + s.from(columns...)
		require.Equal(t, f.value(pairs+" order by scope, key)"), f.value(pairs+s.order()+")"))
	}
}

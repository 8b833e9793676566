package integration

import (
	"bytes"
	"compress/gzip"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAContainerIsForwardedAndItsDocumentCompared(t *testing.T) {
	t.Parallel()
	packed := func(m message) message {
		var b bytes.Buffer
		z := gzip.NewWriter(&b)
		_, err := z.Write(m.Value)
		require.NoError(t, err)
		require.NoError(t, z.Close())
		m.Value = b.Bytes()
		return m
	}
	b := newBundle(t, setup{Partitions: 1})
	bare := edifactInvoice("1", "0930", 100)
	first := packed(bare)
	cut := message{Key: first.Key, Value: first.Value[:40]}
	first.Want = want{Key: "edifact:4098765000014:14/4012345000023:14/1", Window: builtinWindow("edifact:")}
	b.produce(t, first)
	f := b.start(t, 0)
	b.check(t) // clean has the packed bytes
	require.Equal(t, []string{"SEEN", "INVALID", "SEEN", "DRIFT"}, b.verdictsOf(t,
		bare, cut, packed(edifactInvoice("1", "1415", 100)), packed(edifactInvoice("1", "0930", 90))))
	f.term(t)
}

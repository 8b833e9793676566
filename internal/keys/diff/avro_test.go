package diff

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/keys/container"
)

func TestEqualAvroUnderTwoSchemasIsNotCalledIdentical(t *testing.T) {
	t.Parallel()
	avro := Avro(func([]byte) []byte { return []byte(`{"id":7}`) })
	require.NotContains(t, Compare(avro.Open(container.Reader{}, []byte{0, 1}), avro.Open(container.Reader{}, []byte{0, 2})).Notes, identical)
	require.Equal(t, []string{identical, avroNote}, Compare(avro.Open(container.Reader{}, []byte{0, 1}), avro.Open(container.Reader{}, []byte{0, 1})).Notes)
	require.True(t, Show(opened([]byte{0, 1})).Incomplete)
}

package diff

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEqualAvroUnderTwoSchemasIsNotCalledIdentical(t *testing.T) {
	t.Parallel()
	avro := Avro(func([]byte) []byte { return []byte(`{"id":7}`) })
	require.NotContains(t, avro.Compare([]byte{0, 1}, []byte{0, 2}).Notes, identical)
	require.Equal(t, []string{identical, asJSON}, avro.Compare([]byte{0, 1}, []byte{0, 1}).Notes)
	require.True(t, Avro(nil).Show([]byte{0, 1}).Incomplete)
}

package admin

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRecordRange(t *testing.T) {
	t.Parallel()
	require.Equal(t, "records 1..1", recordRange(1, 2))
	require.Equal(t, "the records from 1 on", recordRange(1, 1))
}

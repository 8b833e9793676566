package doctor_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/program/command/doctor"
)

func TestGrowthAndAWaitingPurge(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		doctor.Windows
		archived bool
		level    doctor.Level
		says     string
	}{
		"slow growth":   {Windows: doctor.Windows{Monthly: 2e6}, level: doctor.OK, says: "2.0 MB a month"},
		"fast growth":   {Windows: doctor.Windows{Monthly: 3e9}, level: doctor.Warn, says: "3.0 GB a month"},
		"short windows": {Windows: doctor.Windows{Monthly: 2e6, Short: []string{"a:b"}}, level: doctor.Warn, says: "purge_after"},
		"lagging group": {Windows: doctor.Windows{Monthly: 3e9, Waiting: []string{"east"}}, archived: true, level: doctor.Warn, says: "east"},
		"bloom index":   {Windows: doctor.Windows{Bloom: true}, level: doctor.Warn, says: "bloom"},
	} {
		found := c.Judge(c.archived)
		require.Len(t, found, 1, name)
		require.Equal(t, c.level, found[0].Level, name)
		require.Contains(t, found[0].Text, c.says, name)
	}
}

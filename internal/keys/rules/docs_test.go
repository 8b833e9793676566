package rules

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEveryFlowSettingIsDocumented(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../../docs/engineer/write-settings-and-rules.md")
	require.NoError(t, err)
	for _, name := range ruleKeys() {
		require.Regexp(t, "(?m)^\\| [^|]*`"+name+"`", string(page), "write its row under Rules")
	}
}

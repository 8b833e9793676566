package rules

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
)

// frozenPackage is a line of testdata/frozen-packages.jsonl. It has the file's bytes, because a
// newer Go may compress differently.
type frozenPackage struct {
	Name    string                          `json:"name"`
	Results map[msgkey.Version]frozenResult `json:"results"`
	File    []byte                          `json:"file"`
}

// frozenResult is what a key version makes of a file.
type frozenResult struct {
	Whole   string   `json:"whole"` // its keys and hash, or its reason code
	Refused string   `json:"refused,omitempty"`
	Parts   []string `json:"parts,omitempty"` // the hash of each part's bytes, and then as Whole
}

// hubWithBills splits, and declares billType.
func hubWithBills(t testing.TB) *Set {
	t.Helper()
	preset := presetWithTypes(t, billType)
	preset.Splits = true
	set, err := preset.New(nil, true)
	require.NoError(t, err)
	return set
}

func frozenResultOf(set *Set, file []byte) frozenResult {
	flow, _ := set.Flow("acme:sftp")
	cut := flow.Cut(file, nil)
	result := frozenResult{Whole: storedForm(typedKey(set, string(file))), Refused: string(cut.Code)}
	for i := range cut.Len() {
		part := cut.Part(i)
		result.Parts = append(result.Parts, fmt.Sprintf("%.8x %s", sha256.Sum256(part), storedForm(typedKey(set, string(part)))))
	}
	return result
}

// If a hash changed, every rewrapped resend of such a package would go to review. So add samples
// and key versions to the file, but never change a result in it.
func TestAPackageKeepsItsKeysHashAndParts(t *testing.T) {
	t.Parallel()
	file, err := os.ReadFile("testdata/frozen-packages.jsonl")
	require.NoError(t, err)

	set := hubWithBills(t)
	for line := range strings.Lines(string(file)) {
		var sample frozenPackage
		require.NoError(t, json.Unmarshal([]byte(line), &sample))
		require.NotEmpty(t, sample.Results, sample.Name)
		for version, want := range sample.Results {
			require.Equal(t, want, frozenResultOf(set.At(version), sample.File), "%s: key version %d has changed", sample.Name, version)
		}
	}
}

package msgkey_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
)

// TestMoreVectors runs this project's own vectors for the formats whose keys
// stand in the payload. Between all files each code of these formats has a
// vector of its own, and each code that auto alone gives.
func TestMoreVectors(t *testing.T) {
	t.Parallel()
	ran, told := map[string]int{}, map[msgkey.Code]bool{}
	for _, v := range readVectorsOf(t, "testdata/more-keys.jsonl") {
		ran[v.Format]++
		told[v.Code] = true
		v.run(t)
	}
	require.Equal(t, map[string]int{"ubl": 48, "cii": 15, "sbdh": 9, "cxml": 12, "edifact": 17, "x12": 21, "auto": 4, "header": 1}, ran)
	for _, v := range readVectors(t) {
		told[v.Code] = true
	}
	told[msgkey.XMLUnknownRoot] = true            // never a chain's result; TestVersion2 checks it
	told[msgkey.DocumentMultipleDocuments] = true // of declared types; internal/keys/rules tests it
	for _, c := range slices.Concat(version2Cases(), version3Cases(), documentKeyCases(), stateReportCases()) {
		told[msgkey.Code(c.want)] = true
	}
	// No extractor gives these. internal/keys/container and internal/keys/rules test them.
	for _, c := range []msgkey.Code{
		msgkey.MIMEBroken, msgkey.ZipBroken, msgkey.ZipEncrypted, msgkey.PayloadArchive, msgkey.PayloadEncrypted, msgkey.DocumentMultipleDocuments,
		msgkey.TarBroken, msgkey.NACHANoTrailer,
	} {
		told[c] = true
	}
	elsewhere := append(headBorne(), msgkey.RecordKey, msgkey.Headers, msgkey.Debezium, "container", "gzip", "pdf", "p7m") // internal/keys/container tests the last four
	for _, c := range msgkey.Codes() {
		if scheme, _, _ := strings.Cut(string(c), "."); !slices.Contains(elsewhere, scheme) {
			require.True(t, told[c], "no vector ends with %s", c)
		}
	}
	require.True(t, told[msgkey.EmptyPayload])
}

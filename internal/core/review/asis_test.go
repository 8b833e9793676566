package review_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/core/review"
	"dedupledger/topics"
)

func TestNoAdviceEndsSplittingOrIsRefused(t *testing.T) {
	t.Parallel()
	all := topics.SplitCodes()
	for _, code := range msgkey.Codes() {
		all = append(all, string(code))
	}
	for _, code := range all {
		advice := review.Advise(code).Action
		require.NotContains(t, advice, "message_level", code)
		if strings.Contains(advice, "as-is") {
			require.True(t, review.Unopened(code), code)
		}
		if review.Unopened(code) && code != string(msgkey.PDFBroken) { // the release finds a cut in the PDF itself
			require.NotRegexp(t, "broken|truncated|no_trailer|incomplete|malformed", code)
		}
	}
}

package processor

import "testing"

// With the default refresh interval a new raw topic is filtered within 30 s,
// which is how long read waits.
//
//suite:full
func TestANewRawTopicIsFoundWithDefaultSettings(t *testing.T) {
	t.Parallel()
	requireNewTopicFiltered(t)
}

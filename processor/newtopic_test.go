package processor

import (
	"testing"
	"time"
)

// With the default refresh interval a new raw topic is filtered within 30 s.
//
//suite:full
func TestANewRawTopicIsFoundWithDefaultSettings(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.promised = 30 * time.Second
	requireNewTopicFiltered(t, b)
}

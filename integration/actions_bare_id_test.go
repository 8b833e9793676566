package integration

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/topics"
)

// replayed requires a replay's exit code, and returns the record key and the key of each record that it has sent.
func (s *shop) replayed(t *testing.T, code int, id, selection string) (sent []string) {
	t.Helper()
	s.shell(t, code, fmt.Sprintf("dedup replay --offsets 0:0-999 --reason test --id %s %s", id, selection))
	for _, rec := range s.committedIn(t, s.output) {
		if header(rec, "dedup-replay-id") == id {
			sent = append(sent, string(rec.Key)+" "+header(rec, "dedup-key"))
		}
	}
	return sent
}

//suite:full
func TestATenantAndABareIDSelectDeliveriesFromBeforeASeparation(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.writeMergedFile(t)
	f := s.start(t, 0)
	s.judged(t, 0, inField("acme:shop", 1, 5), inField("beta:shop", 2, 5), inField("acme:shop", 3, 5))
	f.term(t)

	withoutFixedScope := regexp.MustCompile(`(?m)^ *scope_from:.*\n`).ReplaceAllString(s.configText(t), "")
	edited := strings.Replace(withoutFixedScope, topics.TopicScope(s.topic).String(), "*:*", 1)
	require.NoError(t, os.WriteFile(s.config, []byte(edited), 0o600))
	require.Contains(t, s.shell(t, 1, "dedup config activate --reason separate"), "--accept "+s.topic)
	s.shell(t, 0, "dedup config activate --reason separate --accept "+s.topic)
	s.shell(t, 0, "dedup topics separate "+s.topic+" --reason separate")
	f = s.start(t, 0)
	s.server = f.url
	s.judged(t, 3, inField("acme:shop", 4, 5), inField("acme:shop", 4, 6))

	for name, topic := range map[string]string{"raw": s.topic, "clean": s.output} {
		require.Equal(t, []string{"acme:shop json:m-1", "acme:shop json:m-3", "acme:shop json:m-4"},
			s.replayed(t, 0, "tenant-"+name, "--topic "+topic+" --tenant acme"))
		require.Equal(t, []string{"acme:shop json:m-3"}, s.replayed(t, 0, "id-"+name, "--topic "+topic+" --tenant acme --key m-3"))
	}

	changed := s.topic + "/0/4"
	require.Contains(t, s.shell(t, 0, "dedup review --key m-4"), changed)
	require.NotContains(t, s.shell(t, 0, "dedup review --key m-3"), changed)
	require.Contains(t, s.shell(t, 0, "dedup explain acme:shop m-4"), "json:m-4")
	require.Contains(t, s.shell(t, 0, "dedup search --exact m-4"), "json:m-4")

	erased := s.shell(t, 1, "DEDUP_POSTGRES_URL='"+s.db.OwnerURL+"' dedup tenant erase beta --live --reason 'contract ended'")
	require.Contains(t, erased, "the scope "+topics.TopicScope(s.topic).String()+" keeps rows")
	for name, topic := range map[string]string{"raw": s.topic, "clean": s.output} {
		require.NotContains(t, s.replayed(t, 0, "all-"+name, "--topic "+topic), "beta:shop json:m-2", "an erased tenant's")
	}
	f.term(t)
}

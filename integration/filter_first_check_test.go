package integration

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

// eventsOfTwoTypes are 20 events with 10 IDs. Only a header tells them apart.
func eventsOfTwoTypes() (events []*kgo.Record) {
	for n := range 10 {
		for _, kind := range []string{"created", "paid"} {
			event := retried("acme:orders", "id", n, 1)
			event.Headers = []kgo.RecordHeader{{Key: "type", Value: []byte(kind)}}
			events = append(events, event)
		}
	}
	return events
}

//suite:full
func TestATopicThatWasEmptyIsCheckedOnceItHasRecords(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	accepted := s.use("a")
	s.firstInit(t, "--id=/id", "--accept="+accepted, s.ownPattern()) // there is nothing to accept yet
	ignored := s.useBacklog(t, "b", nil)
	changed := s.useBacklog(t, "c", nil)
	f := s.start(t, 0)
	awaitFindings := func(n float64) {
		f.awaitMetric(t, "dedup_id_findings", nil, func(got float64) bool { return got == n })
	}

	t.Log("two topics are added from Git, with a file that the filter never sees")
	before := s.configText(t)
	activate := func(entryOfB, entryOfC string, flags ...string) {
		entries := fmt.Sprintf("    %s: %s\n    %s: %s\n    %s:", ignored, entryOfB, changed, entryOfC, accepted)
		file := filepath.Join(s.dir, "from-git.yaml")
		require.NoError(t, os.WriteFile(file, []byte(strings.Replace(before, "    "+accepted+":", entries, 1)), 0o600))
		s.shell(t, 0, "dedup config activate -c "+file+" "+strings.Join(flags, " "))
	}
	activate("/id", "/id")

	t.Log("the first record passes, and the next ones do not")
	s.sendPlain(t, accepted, retried("acme:orders", "id", 100, 1))
	s.awaitSQL(t, `select count(*) = 1 from dedup_id_check where end_offset = 1 and finding = ''`)
	for _, topic := range []string{accepted, ignored, changed} {
		s.sendPlain(t, topic, eventsOfTwoTypes()...)
	}
	awaitFindings(3)

	t.Log("a finding outlasts its records, a restart and the answers to others")
	s.deleteRecords(t, accepted, 0, 21)
	s.sendPlain(t, accepted, retried("acme:orders", "id", 101, 1))
	f.term(t)
	f = s.start(t, 0)
	answers := []string{`{id: /id, check_ignore: "header:type"}`, `"/id,header:type"`}
	activate(answers[0], answers[1])
	s.awaitSQL(t, `select count(*) = 2 from dedup_id_check where finding = '' and end_offset = 20`)
	awaitFindings(1)
	require.Regexp(t, `warn +IDs .*`+accepted+`.*type.*--accept `+accepted, s.try(t, nil, "status", "--server", f.url).stdout)

	activate(answers[0], answers[1], "--accept", accepted)
	awaitFindings(0)
}

//suite:full
func TestTheFilterChecksUnderTheActiveHashIgnore(t *testing.T) {
	t.Parallel()
	s, f := runningShop(t)
	topic := s.plainTopic(t, "hooks", nil, signedRetries("")...)
	s.shell(t, 0, "dedup init "+topic+" --id /eventId --hash-ignore /sentAt --check-ignore header:signature")
	s.awaitSQL(t, `select count(*) = 1 from dedup_id_check where end_offset = 20`)
	require.Empty(t, ask[string](t, s.bundle, `select finding from dedup_id_check where end_offset = 20`))
	f.term(t)
}

//suite:full
func TestGoodRecordsEndAFindingAboutDeadLetters(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.use("shop")
	s.firstInit(t, "--id=/id", s.ownPattern())
	f := s.start(t, 0)
	s.sendPlain(t, s.topic, retried("", "id", 0, 1))
	s.awaitSQL(t, `select count(*) = 1 from dedup_id_check where finding <> ''`)

	s.sendPlain(t, s.topic, retried("acme:orders", "id", 1, 1), retried("acme:orders", "id", 2, 1))
	s.awaitSQL(t, `select count(*) = 1 from dedup_id_check where finding = '' and end_offset = 3`)
	f.term(t)
}

// A running filter checks a topic as soon as its entry is active, and would warn of what the command has answered.
//
//suite:full
func TestAnswersAreStoredBeforeTheirEntryIsActive(t *testing.T) {
	t.Parallel()
	s, f := runningShop(t)
	f.term(t)
	s.asOwner(t, `
		create table answers_at_activation (topics bigint);
		grant insert on answers_at_activation to public;
		create function count_answers() returns trigger language plpgsql as $$ begin
			insert into answers_at_activation select count(*) from dedup_id_check where ignored <> '{}' or accepted <> '';
			return null;
		end $$;
		create trigger count_answers after update of fingerprint on dedup_meta execute function count_answers()`)
	answered := func() int { return ask[int](t, s.bundle, `select max(topics) from answers_at_activation`) }

	first := s.plainTopic(t, "first", nil, eventsOfTwoTypes()...)
	s.shell(t, 0, "dedup init "+first+" --id /id --check-ignore header:type")
	require.Equal(t, 1, answered())

	second := s.plainTopic(t, "second", nil, eventsOfTwoTypes()...)
	s.rewrite(t, "    "+first+":", "    "+second+": {id: /id, tenant: none}\n    "+first+":")
	s.shell(t, 0, "dedup config activate --accept "+second)
	require.Equal(t, 2, answered())

	t.Log("init stores its answers again at its end, and closes a finding once")
	s.asOwner(t, `update dedup_id_check set finding = 'two events share an ID', entry = accepted, accepted = '' where topic = $1`, second)
	said := s.shell(t, 0, "dedup init "+second+" --id /id --tenant none --accept "+second)
	require.Equal(t, 1, strings.Count(said, "closes its finding"))
}

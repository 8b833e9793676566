package integration

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

// sentBy returns a header of each record that a replay has sent to clean.
func (h rejectingHub) sentBy(id, name string) (values []string) {
	for _, r := range h.delivered() {
		if header(r, "dedup-replay-id") == id {
			values = append(values, header(r, name))
		}
	}
	return values
}

// replay requires the exit code of a replay of a whole topic, and the numbers that it sends.
func (h rejectingHub) replay(topic, id string, code int, numbers []string, args ...string) string {
	h.t.Helper()
	said := h.clerk(code, append([]string{"replay", "--topic", topic, "--offsets", "0:0-999", "--id", id}, args...)...)
	require.Equal(h.t, numbers, h.sentBy(id, "dedup-number"), said)
	return said
}

//suite:full
func TestOnePartnersInvoicesAreReplayedAfterRawHasExpired(t *testing.T) {
	t.Parallel()
	h := newTypedHub(t)
	var files []message
	var numbers []string
	for i := range 12 {
		numbers = append(numbers, fmt.Sprint("R", i))
		invoice := documentIn(i, "INVOIC", "380+"+numbers[i]+"+9", 1)
		files = append(files, invoice, replacing(invoice, "ALPHA", "BETA"), documentIn(100+i, "ORDERS", fmt.Sprint("220+PO", i, "+9"), 1))
	}
	at := h.feed(t, append(files, message{Key: "gone:edi", Value: files[0].Value})...)
	h.command(t, []string{"DEDUP_POSTGRES_URL=" + h.db.OwnerURL}, "tenant", "erase", "gone", "--live", "--reason", "contract ended")

	selection := []string{"--partner", "ALPHA", "--type", "INVOIC"}
	h.replay(h.raw[0], "from-raw", 0, numbers, selection...)
	h.expireRaw(t, int64(len(at)))

	// It is killed when Kafka has committed its first records, and PostgreSQL does not know.
	h.asOwner(t, `alter table dedup_replay add constraint stalled check (id <> 'mapping' or doc->>'seq' = '0')`)
	start := []string{"replay", "--topic", h.clean[0], "--since", "2d", "--id", "mapping", "--new-id", "--rate", "8/s"}
	replaying := h.launchAction(t, append(start, selection...)...)
	replaying.awaitLog(t, "stalled")
	replaying.kill(t)
	require.Equal(t, numbers[:3], h.sentBy("mapping", "dedup-number"))
	h.asOwner(t, `alter table dedup_replay drop constraint stalled; delete from dedup_lease`)

	require.Contains(t, h.clerk(0, "replay", "--id", "mapping", "--rate", "1000/s"), "erasure of gone")
	require.Contains(t, h.clerk(0, "replay", "--id", "mapping"), "done before")
	require.Equal(t, numbers, h.sentBy("mapping", "dedup-number"))
	require.Equal(t, h.sentBy("from-raw", "dedup-id"), h.sentBy("mapping", "dedup-version-of"))
	require.Contains(t, h.printed("explain", at[0].String(), "-o", "html"), "again, as a new message")
	require.NotContains(t, h.printed("explain", at[1].String(), "-o", "html"), "Replay:")

	require.Contains(t, h.replay(h.clean[0], "typo", 1, nil, "--partner", "ALPAH"), "no record")
	h.replay(h.clean[0], "unset", 2, nil, "--partner", "")
	h.replay(h.clean[0], "twice", 2, nil, "--type", "INVOIC", "--type", "ORDERS")

	old := h.delivered()[1]
	old.Headers = slices.DeleteFunc(old.Headers, func(header kgo.RecordHeader) bool {
		return slices.Contains([]string{"dedup-format", "dedup-type", "dedup-partner", "dedup-number"}, header.Key)
	})
	h.sendPlain(t, h.clean[0], old)
	h.replay(h.clean[0], "older-release", 0, append(numbers, "R0"), "--partner", "BETA", "--type", "invoic")

	h.expire(t, h.clean[0], 3)
	said := h.clerk(1, append([]string{"replay", "--topic", h.clean[0], "--since", "2d", "--id", "late"}, selection...)...)
	require.Contains(t, said, "retention has deleted")
	require.Equal(t, numbers[1:], h.sentBy("late", "dedup-number"))
}

//suite:full
func TestAReplayOfCleanKnowsVersionsAndRejections(t *testing.T) {
	t.Parallel()
	h := newTypedHub(t)
	clean := h.clean[0]
	at := h.feed(t, documentIn(1, "ORDERS", "220+PO1+9", 1), replacing(documentIn(2, "ORDCHG", "230+C1+4", 3), "DTM+137:20261201:102", "RFF+ON:PO1"),
		documentIn(3, "INVOIC", "380+R1+9", 1), documentIn(4, "INVOIC", "380+R1+9", 2), acmeFile(ublTwin("U1", "1")))
	h.clerk(0, "release", at[3].String())

	for i, topic := range []string{h.raw[0], clean} {
		require.Contains(t, h.replay(topic, fmt.Sprint("order", i), 1, nil, "--new-id", "--type", "ORDERS"), "would undo")
		h.replay(topic, fmt.Sprint("all", i), 0, []string{"PO1", "C1", "R1", "R1"}, "--new-id", "--partner", "ALPHA")
	}

	h.reject(at[4].String())
	require.Contains(t, h.replay(clean, "plain", 1, nil, "--type", "Invoice"), "was rejected")
	h.replay(clean, "repeat", 0, []string{"U1"}, "--type", "Invoice", "--new-id")
	h.waiting()
	h.replay(clean, "after", 0, []string{"U1"}, "--type", "Invoice")
	require.Equal(t, h.sentBy("repeat", "dedup-id"), h.sentBy("after", "dedup-id"))

	before := len(h.delivered())
	h.send(acmeFile(ublTwin("U1", "1")))
	require.Len(t, h.delivered(), before, "the partner's reminder is held")
}

//suite:full
func TestASelectionCountsTheRecordsThatItCannotJudge(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true}), true)
	o.f = o.start(t, 0)
	o.feed(t, documentIn(1, "INVOIC", "380+R1+9", 1), keyed("acme:rest", "k", []byte("a")))
	require.Equal(t, "|||||", factsText(o.committed(t, o.clean[0])[0]), "without the preset")

	for _, topic := range []string{o.raw[0], o.clean[0]} {
		o.refused(t, "not judged 2", "replay", "--topic", topic, "--offsets", "0:0-9", "--type", "INVOIC", "--dry-run")
		o.refused(t, "not judged 1", "replay", "--topic", topic, "--offsets", "0:0-9", "--partner", "ALPHA", "--dry-run")
	}
}

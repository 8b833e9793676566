package integration

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/topics"
)

//suite:full
func TestAnInterruptedAnswerCanBeRepeated(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	sent := 0
	upload := func(ago time.Duration) (place string) {
		rec := &kgo.Record{Topic: d.raw[0], Key: []byte("acme:sftp"), Value: []byte("item;qty\nA;5\n"), Timestamp: time.Now().Add(-ago)}
		rec.Headers = []kgo.RecordHeader{{Key: "dedup-sender", Value: []byte("Nordwind Handel")}, {Key: "dedup-file-name", Value: []byte("order.csv")}}
		require.NoError(t, d.client.ProduceSync(t.Context(), rec).FirstErr())
		sent++
		d.awaitSQL(t, `select count(*) = $1 - 1 from dedup_event`, sent)
		return topics.RecordAddress{Topic: rec.Topic, Offset: rec.Offset}.String()
	}
	newOrders := func() (places []string) {
		for _, x := range d.openItems() {
			if x.Summary != "The same file again" {
				require.Contains(t, x.Summary, "May be a new order")
				places = append(places, x.Place)
			}
		}
		return places
	}

	upload(30 * time.Hour)
	upload(30*time.Hour - time.Second)
	afterPause := upload(20 * time.Hour)
	upload(20*time.Hour - time.Second)
	queue := d.as("maria", 0, "review", "--partner", "Nordwind Handel")
	require.Regexp(t, `(?s)Nordwind Handel.*--always --this-content`, queue)

	// The answer is stored, and then its dismissals fail.
	answer := []string{"dismiss", afterPause, "--always", "--this-content"}
	d.asOwner(t, `alter table dedup_sighting add constraint stalled check (state <> 'dismissed')`)
	require.NotContains(t, d.decide(1, answer...), "left open")
	d.asOwner(t, `alter table dedup_sighting drop constraint stalled`)
	require.Len(t, d.openItems(), 3)
	require.Equal(t, []string{afterPause}, newOrders())

	// The answer leaves the next order open, and holds its copy, whose timestamp is a little earlier.
	nextOrder := upload(time.Hour)
	upload(time.Hour + time.Second)

	require.Contains(t, d.decide(1, answer...), "copies left open: 2")
	require.Len(t, d.openItems(), 2)
	require.ElementsMatch(t, []string{afterPause, nextOrder}, newOrders())
	require.Contains(t, d.decide(1, answer...), "dedup release "+afterPause)
}

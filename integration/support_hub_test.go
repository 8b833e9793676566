package integration

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/integration/invariants"
	"dedupledger/internal/core/acl"
	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/hung"
)

// A bundle with setup.Hub has the rules of a new hub: the preset, with splitting. Its tests send
// with the methods of this file, which in any other bundle do what produce does.

// hubChannels are the flows that share their documents.
var hubChannels = []string{"edifact", "x12", "sftp"}

// ordersPerFile is the size of a full batch.
const ordersPerFile = 50

// part is a message that waits in an intake topic.
type part struct {
	message
	name string // split-origin and split-part
	at   time.Time
}

func (b *bundle) prepareHub(t *testing.T) {
	t.Helper()
	raw, intake := acl.Prefix("raw-ingest."+b.id+"."), acl.Prefix("intake.raw-ingest."+b.id+".")
	b.allow(t, devservices.UserMaker, acl.Ensure([]acl.Name{intake})...)
	b.allow(t, devservices.UserFilter, append(acl.Split(intake, raw), acl.Entry{Resource: acl.Group, Name: acl.Named(b.group + "-split"), Operation: acl.Read})...)
	t.Cleanup(func() {
		require.True(t, t.Failed() || len(b.waiting) == 0, "the test never called awaitParts for its last files")
	})
}

// asDocument gives an order or a purchase order the key and the ledger scope of the preset.
func asDocument(m message) message {
	control := m.Want.Key[strings.LastIndex(m.Want.Key, "/")+1:]
	switch {
	case isOrder(m):
		m.Want.Key = invariants.DocumentKey(control)
	case strings.HasPrefix(m.Want.Key, "x12:"):
		m.Want.Key = "document:ZZ:ACMECORP/ZZ:HUBONE/850/PO" + strings.TrimLeft(control, "0") + "//any"
	default:
		return m
	}
	if tenant, flow, _ := strings.Cut(m.Key, ":"); slices.Contains(hubChannels, flow) {
		m.Want.Scope = tenant + ":_documents"
	}
	return m
}

func isOrder(m message) bool { return strings.HasPrefix(m.Want.Key, "edifact:") }

// resendRaw writes messages singly to raw, where they do not wait for the stage. In a hub, those
// of the channel edifact come over sftp.
func (b *bundle) resendRaw(t *testing.T, messages ...message) {
	t.Helper()
	messages = slices.Clone(messages)
	for i := 0; b.hub && i < len(messages); i++ {
		messages[i].Key = strings.Replace(messages[i].Key, ":edifact", ":sftp", 1)
		messages[i] = asDocument(messages[i])
	}
	b.produce(t, messages...)
}

// ingest is submit and awaitParts. It needs a running filter.
func (b *bundle) ingest(t *testing.T, messages ...message) {
	t.Helper()
	b.submit(t, messages...)
	b.awaitParts(t)
}

// submit writes messages to the intake topics, with the orders in batches. They are not in the
// books before awaitParts.
func (b *bundle) submit(t *testing.T, messages ...message) {
	t.Helper()
	require.NoError(t, b.submitWith(t.Context(), b.client, messages))
}

func (b *bundle) submitWith(ctx context.Context, c *kgo.Client, messages []message) error {
	at, records := time.Now(), b.records(messages)
	if !b.hub {
		if err := c.ProduceSync(ctx, records...).FirstErr(); err != nil {
			return err
		}
		b.book(at, messages, records)
		return nil
	}
	batches, parts := batchesOf(messages, records), make([]part, len(messages))
	var files []*kgo.Record
	for _, batch := range batches {
		var values [][]byte
		for _, i := range batch {
			values = append(values, messages[i].Value)
		}
		file := records[batch[0]]
		if len(batch) > 1 {
			file.Value, values = invariants.Batch(fmt.Sprint("F", b.batches.Add(1)), values...)
		}
		for n, i := range batch {
			parts[i] = part{message: asDocument(messages[i]), at: at}
			parts[i].Value, parts[i].Time = values[n], file.Timestamp
		}
		file.Topic, files = "intake."+file.Topic, append(files, file)
	}
	if err := c.ProduceSync(ctx, files...).FirstErr(); err != nil {
		return err
	}
	for f, batch := range batches {
		for n, i := range batch {
			if parts[i].name = invariants.PlaceOf(files[f]).String() + " "; len(batch) > 1 {
				parts[i].name += fmt.Sprint(n+1, " of ", len(batch))
			}
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.waiting = append(b.waiting, parts...)
	return nil
}

// batchesOf returns the indexes of each file's messages. Those of one scope and partition keep their order.
func batchesOf(messages []message, records []*kgo.Record) (batches [][]int) {
	open := map[string]int{}
	for i, m := range messages {
		sender := fmt.Sprint(m.Topic, records[i].Partition, " ", m.Key)
		switch n, found := open[sender]; {
		case !isOrder(m) || m.Headers != nil:
			delete(open, sender)
			batches = append(batches, []int{i})
		case found && len(batches[n]) < ordersPerFile:
			batches[n] = append(batches[n], i)
		default:
			open[sender], batches = len(batches), append(batches, []int{i})
		}
	}
	return batches
}

// awaitParts books what was submitted, once it is in raw. Only the place and the stage's headers
// are taken from there, so the laws find a part that was altered or written twice.
func (b *bundle) awaitParts(t *testing.T) {
	t.Helper()
	b.mu.Lock()
	waiting := b.waiting
	b.waiting = nil
	b.mu.Unlock()
	if len(waiting) == 0 {
		return
	}
	c, err := kgo.NewClient(kgo.SeedBrokers(b.brokers...), kgo.ConsumeTopics(b.raw...), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	require.NoError(t, err)
	defer c.Close()
	ctx, cancel := context.WithTimeout(t.Context(), hung.Limit)
	defer cancel()
	found := map[string]*kgo.Record{}
	for _, p := range waiting {
		for found[p.name] == nil {
			c.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
				if origin := header(r, "split-origin"); origin != "" {
					name := origin + " " + header(r, "split-part")
					require.Nil(t, found[name], "%s was split twice", name)
					found[name] = r
				}
			})
			require.NoError(t, ctx.Err(), "%s never reached raw", p.name)
		}
		r := found[p.name]
		added := slices.DeleteFunc(r.Headers, func(h kgo.RecordHeader) bool { return !strings.HasPrefix(h.Key, "split-") })
		p.Headers, r.Timestamp = slices.Concat(p.Headers, added), p.Time
		b.book(p.at, []message{p.message}, []*kgo.Record{r})
	}
}

//go:build tools || long

package integration

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/integration/invariants"
	"dedupledger/internal/dev/devservices"
)

// site is a splitting hub that is about to lose its Kafka cluster. No file has a transport ID.
type site struct {
	desk
	intake  string
	restore func(suffix string) *devservices.Database // the backup, from before most files
	held    string                                    // the payload of a changed invoice that waits for review
}

func newSite(t *testing.T, kafka string) *site {
	t.Helper()
	o := operate(t, newBundle(t, setup{Hub: true, Partitions: 1, NoTopics: true, Kafka: kafka}), true)
	s := &site{rejectingHub: rejectingHub{o, t}, intake: "intake." + o.raw[0]}
	s.tokens = writeTokens(t, "", tokenEntry("maria", "maria", `["*"]`, allRoles))
	s.run()
	return s
}

func (s *site) allTopics() []string {
	return append(s.outputs(), s.intake, s.raw[0], s.topic)
}

func siteInvoice(number string, amount int) string {
	return string(invoiceIn(1, "08", number, fmt.Sprint(amount)).Value)
}

// orderBatch returns one file with an order for each number.
func orderBatch(numbers ...string) string {
	var orders [][]byte
	for _, number := range numbers {
		orders = append(orders, order("acme:sftp", number, 5).Value)
	}
	file, _ := invariants.Batch("F"+numbers[0], orders...)
	return string(file)
}

func (s *site) put(ctx context.Context, files ...string) error {
	var records []*kgo.Record
	for _, file := range files {
		headers := []kgo.RecordHeader{{Key: "dedup-sender", Value: []byte("alpha")}, {Key: "dedup-file-name", Value: []byte("stock.csv")}}
		records = append(records, &kgo.Record{Topic: s.intake, Key: []byte("acme:sftp"), Value: []byte(file), Headers: headers})
	}
	return s.client.ProduceSync(ctx, records...).FirstErr()
}

// arrive returns the address of the last raw record, once the files are filtered.
func (s *site) arrive(files ...string) string {
	s.t.Helper()
	require.NoError(s.t, s.put(s.t.Context(), files...))
	s.awaitFiltered()
	raw := s.committedIn(s.t, s.raw[0])
	return invariants.PlaceOf(raw[len(raw)-1]).String()
}

func (s *site) awaitFiltered() {
	s.t.Helper()
	ends, err := s.admin.ListEndOffsets(s.t.Context(), s.intake)
	require.NoError(s.t, err)
	listed, err := s.admin.ListTopics(s.t.Context(), s.intake)
	require.NoError(s.t, err)
	s.awaitSQL(s.t, `select count(*) > 0 from dedup_position where topic_id = $1 and w_offset >= $2`,
		[16]byte(listed[s.intake].ID), ends[s.intake][0].Offset)
	s.awaitDrained(s.t)
}

// work takes the backup, and then sends what would be delivered or reviewed anew if it were judged again.
func (s *site) work() {
	const stock = "article;stock\n4711;12\n4712;0\n"
	report := string(documentIn(9, "INVRPT", "35+S1+9", 1).Value)
	s.arrive(siteInvoice("BEFORE", 1))
	s.restore = s.dump(s.t)

	s.arrive(orderBatch("A1", "A2", "A3"), report, report, siteInvoice("BEFORE", 1))
	rejected := s.arrive(siteInvoice("REJECTED", 1))
	s.decide(0, "reject", rejected)
	s.decide(0, "dismiss", rejected)
	s.decide(0, "release", s.arrive(siteInvoice("RELEASED", 1), siteInvoice("RELEASED", 2)))
	s.decide(0, "release", s.arrive(stock, stock), "--always")
	s.arrive(stock)
	s.held = siteInvoice("HELD", 2)
	s.arrive(siteInvoice("HELD", 1), s.held)
	s.decide(0, "dismiss", s.arrive(string(cutOrder("acme:sftp", "CUT").Value)))
	s.awaitSQL(s.t, `select count(*) = 0 from dedup_decision where written_to = ''`)
	require.Len(s.t, s.openItems(), 1)
}

// loseDatabase puts the backup in its place.
func (s *site) loseDatabase() {
	restored := s.restore("restored")
	s.edit(s.t, s.db.AppURL, restored.AppURL)
	s.db = restored
}

var retireAdvice = regexp.MustCompile(`dedup topics retire (\S+)`)

// toRetire returns the raw and the intake topic as doctor names them.
func (s *site) toRetire() (raw, intake string) {
	s.t.Helper()
	doctor := s.try(s.t, nil, "doctor")
	require.Equal(s.t, 1, doctor.code, doctor.stdout)
	for _, advice := range retireAdvice.FindAllStringSubmatch(doctor.stdout, -1) {
		if strings.HasPrefix(advice[1], s.intake) {
			intake = advice[1]
		} else {
			raw = advice[1]
		}
	}
	require.NotEmpty(s.t, raw, doctor.stdout)
	require.NotEmpty(s.t, intake, doctor.stdout)
	return raw, intake
}

// consumed returns what a consumer gets that keeps its dedup-ids.
func (s *site) consumed() (values []string) {
	ids := map[string]bool{}
	for _, rec := range s.committedIn(s.t, s.clean[0]) {
		if id := header(rec, "dedup-id"); !ids[id] {
			ids[id] = true
			values = append(values, string(rec.Value))
		}
	}
	return values
}

// requireReviewIntact releases the one item that was open before the failover.
func (s *site) requireReviewIntact() {
	s.t.Helper()
	items := s.openItems()
	require.Len(s.t, items, 1)
	s.decide(0, "release", items[0].Place)
	consumed := s.consumed()
	require.Equal(s.t, s.held, consumed[len(consumed)-1])
}

// mirrorByHand replaces every topic by copies of the records that alter leaves.
func (s *site) mirrorByHand(alter func([]*kgo.Record) []*kgo.Record) {
	records := s.committedIn(s.t, s.allTopics()...)
	s.recreate(s.t, s.allTopics()...)
	s.copyIn(s.t, alter(records), false)
}

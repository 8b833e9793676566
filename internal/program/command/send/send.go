// Package send implements `dedup send`, which the demo also uses. It produces files as a
// gateway would, and reads their verdicts from the output topics.
package send

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/config"
	"dedupledger/internal/config/clients"
	"dedupledger/internal/core/acl"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/program/command/files"
	"dedupledger/topics"
)

const (
	askTimeout     = 30 * time.Second
	produceTimeout = 2 * time.Minute
	// A chunk stays below Kafka's default limit of 1 MiB, unless it is a single record.
	chunkBytes   = 512 << 10
	chunkRecords = 2000
	// maxRecords bounds the report, which is kept in memory.
	maxRecords = 1_000_000
)

// Options configure Run.
type Options struct {
	Config  *config.Config
	Listing *files.Listing
	Topic   string // raw or intake; "" for the only raw topic
	Scope   string // "" for a topic with a fixed scope; see ScopeOf
	Headers []kgo.RecordHeader
	// Sender is a name, in which {1} to {9} stand for a file's subfolders below one of Folders.
	Sender  string
	Folders []string
	// Wait is the longest time without a verdict; 0 reads none. Unless MustWait is set, Run
	// also reads none if no filter runs or the login may not read the outputs.
	Wait     time.Duration
	MustWait bool
	Progress files.Progress
	// KeptApart, if set, warns of the tenant's flows after documents were sent.
	KeptApart func(ctx context.Context, c *config.Config, set *rules.Set, scope string, numbered bool) []string
	// OnTenant, if set, gets a tenant before its files are sent.
	OnTenant func(ctx context.Context, tenant string)
}

// sender is the state of one run.
type sender struct {
	*Options
	target
	client  *kgo.Client
	admin   *kadm.Client
	report  *Report
	traffic rules.Traffic
	sent    []Result // without verdicts, in order
	claimed string   // a Watcher's folder of claimed files, with a slash

	transfers files.Transfers  // of the claimed files
	failed    map[string]error // why claimed files were not sent, by path
}

// Run sends the files in order. The report is nil if it failed before the first one.
func Run(ctx context.Context, o *Options) (*Report, error) {
	s := &sender{Options: o, traffic: rules.Traffic{}}
	defer s.disconnect()
	if err := s.connect(ctx); err != nil {
		return nil, err
	}
	asking, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	s.report = &Report{Topic: s.topic, Order: o.Listing.Order, Documents: []Result{}, Skipped: append([]files.Skipped{}, o.Listing.Skipped...)}
	outputs, err := s.outputEnds(asking)
	if err != nil && o.MustWait {
		return nil, fmt.Errorf("nothing was sent, because no verdict could be read: %w", err)
	} else if err != nil {
		s.report.NoVerdicts = err.Error()
	}
	verdicts := map[string][]Result{}
	if err = s.produceAll(ctx); err == nil && outputs != nil {
		err = s.await(ctx, outputs, verdicts)
	}
	s.report.add(s.sent, verdicts)
	s.warnOfNoSender()
	for scope, numbered := range s.traffic {
		s.report.Warnings = append(s.report.Warnings, o.KeptApart(ctx, o.Config, s.set, scope, numbered)...)
	}
	if n := files.Failures(s.report.Skipped); n > 0 {
		err = errors.Join(err, fmt.Errorf("%s could not be sent", files.Counted(n, "file")))
	}
	return s.report, err
}

func (s *sender) clientOptions() []kgo.Opt {
	return append(clients.KafkaOptions(s.Config.Kafka), kgo.ClientID("dedup-ledger-send"))
}

// connect finds the target, or checks the connection if there is one.
func (s *sender) connect(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	if s.client != nil {
		return s.client.Ping(ctx)
	}
	// Keys are hashed as by Kafka's Java client. Records without one share a partition, which keeps their order.
	byKey := func(r *kgo.Record, n int) int { return int(topics.Partition(r.Key, 0, 0, int32(n))) } //nolint:gosec // a partition count
	const most = 1 << 30
	s.client, err = kgo.NewClient(append(s.clientOptions(),
		kgo.RecordPartitioner(kgo.BasicConsistentPartitioner(func(string) func(*kgo.Record, int) int { return byKey })),
		kgo.ProducerBatchMaxBytes(int32(min(s.Config.Topics.MaxRecordBytes+topics.Overhead, most))), //nolint:gosec // bounded
		kgo.BrokerMaxWriteBytes(most), kgo.AllowIdempotentProduceCancellation())...)
	if err != nil {
		return fmt.Errorf("creating the Kafka client: %w", err)
	}
	s.admin = kadm.NewClient(s.client)
	if err := s.findTarget(ctx); err != nil {
		return err
	}
	s.checkTenant(ctx)
	return nil
}

// checkTenant does nothing while a Watcher waits for a file whose folder names the tenant.
func (s *sender) checkTenant(ctx context.Context) {
	tenant := s.scope.Tenant
	if named, _, _ := strings.Cut(s.Scope, ":"); tenant == "" && !strings.Contains(named, "{") {
		tenant = named // as in acme:{1}
	}
	if s.OnTenant != nil && tenant != "" {
		s.OnTenant(ctx, tenant)
	}
}

func (s *sender) disconnect() {
	if s.client != nil {
		s.client.Close()
		s.client = nil
	}
}

func (s *sender) produceAll(ctx context.Context) error {
	var (
		chunk []files.Record
		size  int
	)
	for n, path := range s.Listing.Paths {
		for rec := range s.reader.Records(path) {
			if rec.Err != nil {
				s.skip(rec.Source, rec.Err)
				continue
			}
			if size += len(rec.Value); size > chunkBytes || len(chunk) == chunkRecords {
				s.Progress("sending files", int64(n), int64(len(s.Listing.Paths)))
				if err := s.produce(ctx, chunk); err != nil {
					return err
				}
				chunk, size = nil, len(rec.Value)
			}
			chunk = append(chunk, rec)
			s.warnOfBatch(&rec)
			if (s.KeptApart != nil || s.claimed != "") && s.set.Preset().Hub && rec.Line == 0 {
				s.traffic.Add(s.set, s.scope, rec.Value)
			}
		}
	}
	return s.produce(ctx, chunk)
}

func (s *sender) warnOfBatch(rec *files.Record) {
	if s.claimed != "" || s.flow == nil || rec.Line > 0 || s.topic != s.route.Raw && s.flow.Splits() {
		return
	}
	if w := rec.BatchWarning(s.flow.Reader()); w != "" {
		s.report.Warnings = append(s.report.Warnings, w)
	}
}

func (s *sender) warnOfNoSender() {
	n := 0
	for _, path := range s.Listing.Paths {
		if s.Sender != "" && s.senderOf(path) == "" {
			n++
		}
	}
	if n > 0 {
		s.report.Warnings = append(s.report.Warnings, files.Counted(n, "file")+" had no subfolder for --sender, and so no sender")
	}
}

func (s *sender) skip(source files.Source, err error) {
	if source.Line > 0 {
		err = fmt.Errorf("line %d: %w", source.Line, err)
	}
	if s.claimed != "" {
		s.failed[source.File] = err
		return
	}
	s.report.Skipped = append(s.report.Skipped, files.Unreadable(source.File, err))
}

// produce goes on after a record that is too large for the topic, and stops at any other error.
func (s *sender) produce(ctx context.Context, chunk []files.Record) error {
	if len(s.sent)+len(chunk) > maxRecords {
		return fmt.Errorf("stopped before %s: one run sends at most %d records", chunk[0].Source, maxRecords)
	}
	records, errs := make([]*kgo.Record, len(chunk)), map[*kgo.Record]error{}
	for i := range chunk {
		records[i] = &kgo.Record{Topic: s.topic, Key: s.key, Value: chunk[i].Value, Headers: s.headersOf(chunk[i].Source)}
	}
	producing, cancel := context.WithTimeout(ctx, produceTimeout)
	defer cancel()
	for _, result := range s.client.ProduceSync(producing, records...) {
		errs[result.Record] = result.Err
	}
	var stopped error
	for i, rec := range records {
		err := errs[rec]
		switch tooLarge := errors.Is(err, kerr.MessageTooLarge) || errors.Is(err, kerr.RecordListTooLarge); {
		case err == nil && s.claimed != "": // a Watcher keeps no report
		case err == nil:
			s.sent = append(s.sent, Result{Source: chunk[i].Source, Place: addressOf(rec)})
		case stopped != nil:
		case tooLarge && len(chunk) > 1: // the broker refuses a batch as a whole
			stopped = s.produce(ctx, chunk[i:i+1])
		case tooLarge:
			s.skip(chunk[i].Source, fmt.Errorf("%w of %s", errTooLargeForTopic, s.topic))
		case errors.Is(err, kerr.TopicAuthorizationFailed):
			stopped = s.mayNotWrite()
		default:
			stopped = fmt.Errorf("stopped at %s, which Kafka has not confirmed: %w", chunk[i].Source, cmp.Or(context.Cause(ctx), err))
		}
	}
	return stopped
}

// headersOf puts the file's name and sender first, so that --header can replace them.
func (s *sender) headersOf(source files.Source) []kgo.RecordHeader {
	path := source.File
	name, _ := filepath.Rel(cmp.Or(s.claimed, filepath.Dir(path)), path) // a watched file's subfolders tell the partner
	headers := []kgo.RecordHeader{{Key: topics.HeaderFileName, Value: []byte(strings.ToValidUTF8(name, "\uFFFD"))}}
	if from := s.senderOf(path); from != "" {
		headers = append(headers, kgo.RecordHeader{Key: topics.HeaderSender, Value: []byte(strings.ToValidUTF8(from, "\uFFFD"))})
	}
	headers = append(headers, s.headers...)

	if id := s.transfers[name]; id != "" {
		if source.Line > 0 { // other content under one ID would need a review
			id += fmt.Sprint("-", source.Line)
		}
		headers = append(headers, kgo.RecordHeader{Key: topics.HeaderTransferID, Value: []byte(id)})
	}
	return headers
}

func (s *sender) mayNotWrite() error {
	return &acl.MissingError{Principal: clients.Principal(s.Config.Kafka), Rights: acl.List{{Resource: acl.Topic, Name: acl.Named(s.topic), Operation: acl.Write}}}
}

func addressOf(rec *kgo.Record) string {
	return topics.RecordAddress{Topic: rec.Topic, Partition: rec.Partition, Offset: rec.Offset}.String()
}

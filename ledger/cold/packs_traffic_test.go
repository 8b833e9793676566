package cold_test

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"dedupledger/ledger"
)

const (
	longWindow  = 200 * 24 * time.Hour // outlasts the traffic
	shortWindow = 24 * time.Hour       // the shortest whose resends are packed
	maxKeyBytes = 200
)

// trafficFlow is a flow with its rules.
type trafficFlow struct {
	tenantFlow, scope string
	window            time.Duration
	recordClock       bool
	aliases           bool
	longKeys          bool // PostgreSQL stores a full pack of them out of line
}

func trafficFlows() []trafficFlow {
	return []trafficFlow{
		{tenantFlow: "acme:as2", scope: "acme:orders", window: longWindow, aliases: true},
		{tenantFlow: "acme:sftp", scope: "acme:orders", window: longWindow, aliases: true},
		{tenantFlow: "beta:as2", scope: "beta:as2", window: shortWindow},
		{tenantFlow: "beta:timed", scope: "beta:timed", window: shortWindow, recordClock: true},
		{tenantFlow: "gamma:as2", scope: "gamma:as2", window: longWindow, longKeys: true},
		{tenantFlow: "gamma:brief", scope: "gamma:brief", window: 5 * time.Minute},
	}
}

func flowOf(tenantFlow string) trafficFlow {
	flows := trafficFlows()
	return flows[slices.IndexFunc(flows, func(f trafficFlow) bool { return f.tenantFlow == tenantFlow })]
}

func trafficPartitions() []ledger.Partition {
	return []ledger.Partition{
		{Topic: ledger.TopicID{1}, Partition: 0},
		{Topic: ledger.TopicID{1}, Partition: 1},
		{Topic: ledger.TopicID{2}, Partition: 0},
	}
}

func oneOf[T any](r *rand.Rand, all ...T) T { return all[r.IntN(len(all))] }

// resendTraffic draws chunks of Kafka records, most of which are resends.
type resendTraffic struct {
	*rand.Rand
	now  time.Time
	base int // the first of the current messages
	next map[ledger.Partition]ledger.Position
}

func newResendTraffic(seed uint64) *resendTraffic {
	return &resendTraffic{Rand: rand.New(rand.NewPCG(seed, 0)), next: map[ledger.Partition]ledger.Position{}}
}

// recordRun is a series of records that one service sends on one flow and partition.
type recordRun struct {
	trafficFlow
	partition ledger.Partition
	source    string
}

func (d *resendTraffic) runOf(flow trafficFlow) recordRun {
	return recordRun{
		trafficFlow: flow,
		partition:   oneOf(d.Rand, trafficPartitions()...),
		source:      oneOf(d.Rand, "gateway", "gateway", "portal", ""),
	}
}

// chunk has a burst on each flow, and lone records between the bursts. The records of a partition ascend.
func (d *resendTraffic) chunk() (records []ledger.Registration) {
	for _, flow := range trafficFlows() {
		burst := d.runOf(flow)
		keys := oneOf(d.Rand, 1, 6, 40) // with one, its row gets more resends than it keeps
		first := oneOf(d.Rand, d.base, d.base, d.base, 0) + d.IntN(40)
		for range oneOf(d.Rand, 3, 12, 30) {
			records = append(records, d.record(burst, first+d.IntN(keys)))
			if d.IntN(12) == 0 {
				records = append(records, d.loneRecord())
			}
		}
	}
	return records
}

func (d *resendTraffic) loneRecord() ledger.Registration {
	return d.record(d.runOf(oneOf(d.Rand, trafficFlows()...)), d.base+d.IntN(40))
}

// messages sends each of n messages once, unchanged.
func (d *resendTraffic) messages(flow trafficFlow, first, n int) (records []ledger.Registration) {
	run := d.runOf(flow)
	for i := range n {
		records = append(records, d.message(run, first+i))
	}
	return records
}

// copiesOf sends records again, on consecutive offsets of one partition.
func (d *resendTraffic) copiesOf(records []ledger.Registration) []ledger.Registration {
	p := oneOf(d.Rand, trafficPartitions()...)
	copies := slices.Clone(records)
	for i := range copies {
		copies[i].Origin = d.nextOrigin(p)
	}
	return copies
}

// loop sends one message more often than its row keeps events.
func (d *resendTraffic) loop(flow trafficFlow, n int) (records []ledger.Registration) {
	run := d.runOf(flow)
	for range keptResends + 4 {
		records = append(records, d.message(run, n))
	}
	return records
}

// record is message n, sometimes changed or with a fact that a pack cannot hold.
func (d *resendTraffic) record(run recordRun, n int) ledger.Registration {
	r := d.message(run, n)
	switch d.IntN(25) {
	case 0, 1, 2: // other bytes with the same canonical hash
		r.PayloadSHA256 = sha256.Sum256(fmt.Append(nil, "reformatted ", n))
	case 3, 4:
		r.PayloadSHA256 = sha256.Sum256(fmt.Append(nil, "changed ", n))
		r.CanonicalSHA256 = r.PayloadSHA256
		r.OnDrift = oneOf(d.Rand, ledger.DriftReview, ledger.DriftPass)
	case 5:
		r.Keys = nil
		r.Reason = "key.missing"
	case 6:
		r.Observe = true
	case 7:
		r.Document = oneOf(d.Rand, ledger.Document{Name: "order.edi"}, ledger.Document{Sender: "P1"}, ledger.Document{Envelope: "edifact:P1/HUB/7"})
	case 8:
		if !run.recordClock {
			r.RecordTime = time.Time{}
		}
	}
	return r
}

// message is the next record of a run, with the first version of message n. All tenants use the same payloads.
func (d *resendTraffic) message(run recordRun, n int) ledger.Registration {
	return ledger.Registration{
		Origin: d.origin(run.partition), TenantFlow: run.tenantFlow, SourceService: run.source,
		Keys:  run.keys(n),
		Bytes: 100, PayloadSHA256: sha256.Sum256(fmt.Append(nil, "message ", n)),
		HashMode: "body", CanonicalSHA256: sha256.Sum256(fmt.Append(nil, "body ", n)),
		RecordTime: d.now.Add(-time.Duration(d.IntN(60_000)) * time.Millisecond), RecordClock: run.recordClock,
	}
}

// keys gives some messages an alias.
func (f trafficFlow) keys(n int) []ledger.Key {
	keys := []ledger.Key{{Scope: f.scope, Key: f.key(n), Window: f.window}}
	if f.aliases && n%4 == 0 {
		keys = append(keys, ledger.Key{Scope: f.scope, Key: fmt.Sprint("as2:", n), Window: f.window})
	}
	return keys
}

func (f trafficFlow) key(n int) string {
	key := fmt.Sprintf("edifact:P%d/HUB/%d", n%3, n)
	for f.longKeys && len(key) < maxKeyBytes { // with digits that do not compress
		key += fmt.Sprintf("-%x", sha256.Sum256([]byte(key)))
	}
	return key[:min(len(key), maxKeyBytes)]
}

// origin sometimes starts a new epoch or skips offsets.
func (d *resendTraffic) origin(of ledger.Partition) ledger.Origin {
	at := d.next[of]
	switch d.IntN(60) {
	case 0:
		at.Epoch++
	case 1, 2:
		at.Offset += 5 // transaction markers
	}
	d.next[of] = at
	return d.nextOrigin(of)
}

func (d *resendTraffic) nextOrigin(of ledger.Partition) ledger.Origin {
	at := d.next[of]
	o := ledger.Origin{Ingress: ledger.IngressKafka, Topic: of.Topic, Partition: of.Partition, Epoch: at.Epoch, Offset: at.Offset}
	d.next[of] = o.Next()
	return o
}

// sample returns up to n of the records, in their order.
func (d *resendTraffic) sample(records []ledger.Registration, n int) (some []ledger.Registration) {
	chosen := d.Perm(len(records))[:min(n, len(records))]
	slices.Sort(chosen)
	for _, i := range chosen {
		some = append(some, records[i])
	}
	return some
}

func partitionOf(r *ledger.Registration) ledger.Partition {
	return ledger.Partition{Topic: r.Origin.Topic, Partition: r.Origin.Partition}
}

// onPartition returns the records of one partition.
func onPartition(p ledger.Partition, records []ledger.Registration) []ledger.Registration {
	return slices.DeleteFunc(slices.Clone(records), func(r ledger.Registration) bool { return partitionOf(&r) != p })
}

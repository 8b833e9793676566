package doctor

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
	"dedupledger/processor"
)

func at(offset int64) ledger.Position { return ledger.Position{Offset: offset} }

// exact is a healthy partition, committed and decided up to its log end, 8812.
func exact() Partition {
	return Partition{
		Topic: "raw-ingest.as2", Number: 3, Row: &ledger.PositionRow{Group: "g", Seq: 5, Decided: at(8812), Committed: at(8812)}, Offset: 8812,
		Stand: processor.PartitionState{Found: true, Ours: true, At: at(8812)}, Next: at(8812), Start: 100, Stable: 8812, End: 8812,
	}
}

func judged(change func(*Partition)) Findings {
	p := exact()
	change(&p)
	return (&Positions{Group: "g", Partitions: []Partition{p}}).Judge(time.Now(), time.Minute, true)
}

func TestJudgePositions(t *testing.T) {
	t.Parallel()
	requireOne(t, judged(func(*Partition) {}), "ok positions 1 partition consistent with Kafka", "")
	requireOne(t, judged(func(p *Partition) { p.Row, p.Stand, p.Offset, p.Next = nil, processor.PartitionState{}, -1, at(0) }), "ok positions 1 partition consistent with Kafka", "")
	unusedAfterACommand := func(p *Partition) {
		p.Row = &ledger.PositionRow{Group: "g", Seq: 1}
		p.Stand = processor.PartitionState{Recovers: true}
		p.Offset = -1
	}
	beforeItsFirstCommit := func(p *Partition) {
		p.Row.Committed = at(p.Start)
		p.Stand = processor.PartitionState{Recovers: true}
		p.Offset = -1
	}
	requireOne(t, judged(beforeItsFirstCommit), "ok positions 1 partition consistent with Kafka", "")
	requireOne(t, judged(unusedAfterACommand), "ok positions 1 partition consistent with Kafka", "")
	requireOne(t, judged(func(p *Partition) {
		p.Row.Seq = 0
		p.Stand = processor.PartitionState{Recovers: true}
		p.Offset = -1
	}), "ok positions 1 partition consistent with Kafka", "")
	verify := processor.PartitionState{Found: true, Recovers: true, From: at(7741), At: at(7741)}
	foreign := func(p *Partition) {
		p.Offset = 0
		p.Stand = verify
		p.Row.Committed = at(7741)
		p.Next = at(7741)
	}
	requireOne(t, judged(foreign), "warn positions raw-ingest.as2/3: another tool set offset 0. The filter ignores this and resumed after its last committed output, at 7741 or later; "+
		"its next commit corrects the offset. To reread messages, rewind your own group on the clean topic. To skip records: dedup skip raw-ingest.as2/3 --to OFFSET --reason ...", "")
	for name, c := range map[string]struct {
		change       func(*Partition)
		text, repair string
	}{
		"group": {
			func(p *Partition) { p.Row.Group = "old" }, `FAIL positions raw-ingest.as2/3 blocked: filtered by group "old", not "g"`,
			"set kafka.group to old, or, once its processes are stopped: dedup topics adopt raw-ingest.as2 --reason ...",
		},
		"outputs gone": {
			func(p *Partition) {
				p.Offset = -1
				p.Row.Committed = at(8790)
				p.Row.Decided = at(8812)
				p.Stand = processor.PartitionState{Recovers: true, From: at(8790), At: at(8790), Gone: "duplicates/3 starts at 1301, needed from 1290"}
			}, "FAIL positions raw-ingest.as2/3 blocked: offset deleted, and duplicates/3 starts at 1301, needed from 1290: whether 8790..8811 have outputs is unknown",
			"dedup repair raw-ingest.as2/3 --assume committed|aborted --reason ...",
		},
		"outputs gone, ours": {
			func(p *Partition) {
				p.Row.Committed = at(100)
				p.Row.Decided = at(100)
				p.Stand = processor.PartitionState{Found: true, Ours: true, Recovers: true, From: at(100), At: at(8812), Gone: "clean.as2/3 starts at 9, needed from 1"}
			}, "FAIL positions raw-ingest.as2/3 blocked: PostgreSQL lost commits up to 8812, and clean.as2/3 starts at 9, needed from 1: the keys of 100..8811 cannot all be recovered",
			"restore a newer backup, or: dedup repair raw-ingest.as2/3 --accept-gap --reason ...",
		},
		"log start": {
			func(p *Partition) { p.Start, p.End, p.Stable = 8820, 8830, 8830 }, "FAIL positions raw-ingest.as2/3: records 8812..8819 were deleted before they were read; the filter resumes at 8820 and records a gap",
			"raise retention.ms of the topic; docs/operator/runbook.md#gap",
		},
		"told": {
			func(p *Partition) { p.Reported = Hold{"dead_letter", "dead-letter refuses it"} }, "FAIL positions raw-ingest.as2/3 blocked: dead-letter refuses it",
			"raise max.message.bytes of the dead-letter topic, or take compact out of its cleanup.policy: dedup topics check",
		},
		"told, topics": {func(p *Partition) { p.Reported = Hold{"topics", "no duplicates.acme"} }, "FAIL positions raw-ingest.as2/3 blocked: no duplicates.acme", "dedup topics ensure raw-ingest.as2"},
		"told, rights": {func(p *Partition) { p.Reported = Hold{"rights", "no WRITE"} }, "FAIL positions raw-ingest.as2/3 blocked: no WRITE", "dedup doctor --acls"},
		"log end": {
			func(p *Partition) { p.End, p.Stable = 8000, 8000 }, "FAIL positions raw-ingest.as2/3 blocked: position 8812 is past the log end 8000: the log was truncated",
			"restore the log, or delete the topic and create it again",
		},
		"waited for": {
			func(p *Partition) { p.Unsynced = true },
			"warn positions API requests for scopes shared with Kafka get 503 ledger.behind_kafka: since PostgreSQL was restarted or restored, no filter has verified 1 partition, such as raw-ingest.as2/3",
			"start the filter; if it is running and the partition is neither blocked nor recovering: run dedup doctor again in a moment; after a switchover, give every filter this postgres.url",
		},
		"open": {func(p *Partition) { p.Open, p.Offset = true, -1 }, "warn positions raw-ingest.as2/3: an open transaction holds the group's offset", "run dedup doctor again in a moment; if it stays: dedup topics hanging"},
		"behind": {func(p *Partition) {
			p.Row.Committed = at(8000)
			p.Row.Decided = at(8000)
			p.Stand = processor.PartitionState{Found: true, Ours: true, Recovers: true, From: at(8000), At: at(8812)}
		}, "warn positions raw-ingest.as2/3: Kafka has committed up to 8812 but PostgreSQL has not (failover or restore): the filter recovers 8000..8811 from the outputs automatically", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			fs := judged(c.change)
			require.Len(t, fs, 1)
			texts, repairs := lines(fs)
			require.Equal(t, c.text, texts[0])
			require.Equal(t, c.repair, repairs[0])
		})
	}
}

// Without a running filter, a recorded block may be stale.
func TestJudgeAHoldOfBefore(t *testing.T) {
	t.Parallel()
	p := exact()
	p.Reported = Hold{"topics", "no duplicates.acme"}
	requireOne(t, (&Positions{Group: "g", Partitions: []Partition{p}}).Judge(time.Now(), time.Minute, false),
		"warn positions raw-ingest.as2/3 blocked: no duplicates.acme (reported by a filter that has since stopped)", "dedup topics ensure raw-ingest.as2")
}

func TestATopicThatWasNeverFilteredMayNeedAnID(t *testing.T) {
	t.Parallel()
	p := exact()
	p.Row = nil
	require.Contains(t, p.repairs("topics"), "dedup init raw-ingest.as2 --id")
}

func TestJudgeWhatIsLeft(t *testing.T) {
	t.Parallel()
	now := time.UnixMilli(10_000_000)
	p := Positions{Group: "g", Strays: []Stray{{Topic: "raw-ingest.old", ID: "id-1", Count: 2, Open: 1}}}
	requireOne(t, p.Judge(now, time.Minute, true), "warn positions raw-ingest.old with id id-1 no longer exists; the ledger still has 2 positions for it, 1 with records that were decided and perhaps never committed",
		"dedup topics retire raw-ingest.old@id-1 --reason ...")
	p = Positions{Group: "g", Open: []Transaction{{ID: "g-0-1", Since: 10_000_000 - 60_000}}}
	requireOne(t, p.Judge(now, time.Minute, true), "ok positions 0 partitions consistent with Kafka", "")
	p.Open[0].Since = 10_000_000 - 300_000
	requireOne(t, p.Judge(now, time.Minute, true), "FAIL positions transaction g-0-1 is open for 5m, longer than kafka.transaction_timeout: it blocks read_committed consumers", "dedup topics hanging")
}

func TestJudgeDrained(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(*Partition)
		text   string
	}{
		"drained": {func(*Partition) {}, "ok drained 1 partition of 1 raw topic filtered to the end: committed = decided = end, none blocked"},
		"empty":   {func(p *Partition) { p.Row, p.Start = nil, p.End }, "ok drained 1 partition of 1 raw topic filtered to the end: committed = decided = end, none blocked"},
		"reset after": {func(p *Partition) {
			p.Offset = 0
			p.Stand = processor.PartitionState{Found: true, Recovers: true, From: at(8812), At: at(8812)}
		}, "ok drained 1 partition of 1 raw topic filtered to the end: committed = decided = end, none blocked"},
		"left":    {func(p *Partition) { p.End, p.Stable = 8815, 8815 }, "FAIL drained raw-ingest.as2/3: 3 offsets left"},
		"in hand": {func(p *Partition) { p.Row.Decided = at(8813) }, "FAIL drained raw-ingest.as2/3: records were decided and not committed"},
		"unnoted": {func(p *Partition) { p.Row.Committed = at(8800) }, "FAIL drained raw-ingest.as2/3: filtered to the end, but the ledger has not recorded that yet: start and stop the filter"},
		"sender":  {func(p *Partition) { p.End = 8813 }, "FAIL drained raw-ingest.as2/3: a sender's transaction is open"},
		"unread":  {func(p *Partition) { p.Row = nil }, "FAIL drained raw-ingest.as2/3: no record has been filtered yet"},
		"open":    {func(p *Partition) { p.Open = true }, "FAIL drained raw-ingest.as2/3: an open transaction holds the group's offset"},
		"held":    {func(p *Partition) { p.Row.Group = "old" }, `FAIL positions raw-ingest.as2/3 blocked: filtered by group "old", not "g"`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := exact()
			c.change(&p)
			texts, _ := lines((&Positions{Group: "g", Partitions: []Partition{p}}).JudgeDrained())
			require.Equal(t, []string{c.text}, texts)
		})
	}
}

func TestJudgeBacklog(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	b := Backlog{Topic: "raw-ingest.as2", Retention: 3 * day}
	judge := func() Findings { return JudgeBacklog([]Backlog{b}) }
	requireOne(t, judge(), "ok lag raw-ingest.as2: no lag; an outage of 3d loses nothing", "")
	b.Records, b.Behind, b.Oldest = 5, 1, 2*time.Hour
	requireOne(t, judge(), "ok lag raw-ingest.as2: 5 offsets behind in 1 partition, the oldest at most 2h old; retention 3d leaves 2d22h until unread records are deleted", "")
	b.Oldest = 2 * day
	require.Equal(t, Fail, judge()[0].Level)
	require.Equal(t, "raise retention.ms of the topic until the filter has caught up", judge()[0].Repair)
	b.Retention = 0
	require.Equal(t, OK, judge()[0].Level)
}

func TestOnlyABrokenLogIsRepairedByDeletingItsTopic(t *testing.T) {
	t.Parallel()
	for reason, deletes := range map[string]bool{
		"log_start": true, "log_end": true, "timeout": false, "unreadable": false, "predecessor": false, "of_a_later_release": false,
	} {
		require.Equal(t, deletes, strings.Contains(new(Partition).repairs(reason), "delete the topic"), reason)
	}
}

package crash

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/keys/decode"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Sizes in bytes. What is between cleanMax and deadMax is refused by clean and
// taken by dead-letter; what is between that and maxRecord dead-letter gets
// without its value, and what is above is judged before it is registered.
const (
	cleanMax     = 60_000
	deadMax      = 62_500
	maxRecord    = 70_000
	chunkRecords = 5
	partitions   = 3

	shortWindow = time.Second
	longWindow  = time.Hour
)

// Codes of INVALID records.
const (
	noKey    = "key.not_found"
	badScope = "scope.malformed"
	refused  = "output.rejected"
	rejected = "ledger.rejected"
)

// message is a raw record as its sender knows it.
type message struct {
	partition  int32
	scope, key string // key "": it has none
	aliases    string // a blank between two
	value      string
	code       string    // why it is INVALID, or ""
	time       time.Time // zero: when it is sent
	version    *version  // nil unless it is a numbered document, whose key is in its value
}

// keyer leaves the channels to the preset. In other flows it takes the key from a header.
type keyer struct{ preset rules.Keyer }

// shortKey begins the keys whose window a run outlives.
const shortKey = "short"

func (k keyer) Key(s topics.Scope, value []byte, header func(string, int) ([]byte, bool)) ledger.Keyed {
	if slices.Contains(channels, s.Flow) {
		return k.preset.Key(s, value, header)
	}
	v, ok := header(topics.HeaderKey, 0)
	if !ok {
		return ledger.Keyed{Code: noKey, HashMode: ledger.HashRaw, Observe: k.Observes(s)}
	}
	return ledger.Keyed{
		Key:      ledger.Key{Scope: s.String(), Key: keyPrefix + string(v), Window: windowOf(string(v))},
		Aliases:  aliasesOf(header),
		HashMode: ledger.HashRaw, Observe: k.Observes(s), RecordClock: s.Flow == "as4" || s.Flow == reportsFlow,
	}
}

// keyPrefix is of all keys from a header.
const keyPrefix = "hdr:"

// aliasHeader has the aliases of a record, a blank between two.
const aliasHeader = "x-alias"

// aliasesOf are the header's words.
func aliasesOf(header func(string, int) ([]byte, bool)) (keys []string) {
	v, _ := header(aliasHeader, 0)
	for word := range strings.FieldsSeq(string(v)) {
		keys = append(keys, keyPrefix+word)
	}
	return keys
}

// watched is the flow that is only observed.
const watched = "watched"

// Observes is of mode: observe.
func (keyer) Observes(s topics.Scope) bool { return s.Flow == watched }

// LedgerScope is the scope itself, except for a channel's documents.
func (k keyer) LedgerScope(s topics.Scope, key string) string { return k.preset.LedgerScope(s, key) }

// ForTopic keys every topic alike.
func (k keyer) ForTopic(string) decode.Keyer { return k }

func (keyer) Listed() bool { return false }

func (keyer) HasNamespace(string, string) bool { return false }

func (k keyer) KeyAt(_ time.Time, s topics.Scope, value []byte, header func(string, int) ([]byte, bool)) ledger.Keyed {
	return k.Key(s, value, header)
}

// EarlierRules makes the filter look for the keys of one flow under replaced rules too.
func (k keyer) EarlierRules() []decode.EarlierRules {
	return []decode.EarlierRules{{Keyer: replacedKeyer{k}, Differ: func(scope string) bool { return strings.HasSuffix(scope, ":as2") }}}
}

func (k keyer) EarlierRulesOf(scope string) []*decode.EarlierRules {
	if earlier := &k.EarlierRules()[0]; earlier.Differ(scope) {
		return []*decode.EarlierRules{earlier}
	}
	return nil
}

func (k keyer) LedgerScopeAt(s topics.Scope, key string, _ time.Time) string {
	return k.LedgerScope(s, key)
}

// replacedKeyer makes keys that have no rows.
type replacedKeyer struct{ keyer }

func (k replacedKeyer) Key(s topics.Scope, value []byte, header func(string, int) ([]byte, bool)) ledger.Keyed {
	keyed := k.keyer.Key(s, value, header)
	keyed.Key.Key, keyed.Aliases = keyed.Key.Key+"/replaced", nil
	return keyed
}

func windowOf(key string) time.Duration {
	if strings.HasPrefix(key, shortKey) {
		return shortWindow
	}
	if strings.HasPrefix(key, reportKey) {
		return reportWindow
	}
	return longWindow
}

func (m *message) record(topic string) *kgo.Record {
	r := &kgo.Record{Topic: topic, Partition: m.partition, Key: []byte(m.scope), Value: []byte(m.value), Timestamp: m.time}
	if m.key != "" && m.version == nil {
		r.Headers = []kgo.RecordHeader{{Key: topics.HeaderKey, Value: []byte(m.key)}, {Key: aliasHeader, Value: []byte(m.aliases)}}
	}
	return r
}

// keys are the primary key and the aliases.
func (m *message) keys() []string { return append([]string{m.key}, strings.Fields(m.aliases)...) }

// shapes are what can be in a batch, by name.
var shapes = []string{
	"one record", "several of one key", "duplicates", "DRIFT", "INVALID", "several chunks", "several strands", "mixed partitions", "window over",
	"empty", "redelivered", "aliases", "aliases of those before", oversize, reference, rejectedShape, reportsShape, versionsShape,
}

const (
	oversize      = "oversize, halved"
	reference     = "oversize for dead-letter too"
	rejectedShape = "rejected by the ledger"
	// observedInvalid is not among shapes, because only one point needs it.
	observedInvalid = "observed, INVALID and oversize"
)

// fresh is a message with a key that nobody has sent.
func (l *lane) fresh() message {
	l.keys++
	m := message{scope: l.scopes[l.keys%len(l.scopes)], key: fmt.Sprintf("k%d", l.keys), value: fmt.Sprintf("payload %d", l.keys), partition: l.part(l.keys)}
	return m
}

// part is a partition for the nth key.
func (l *lane) part(n int) int32 { return int32(n % partitions) }

// again is a copy of one that was sent before.
func (l *lane) again() message {
	if len(l.known) == 0 {
		return l.fresh()
	}
	m := l.known[len(l.known)-1-l.number(min(len(l.known), 50))]
	m.partition = l.part(l.number(partitions))
	return m
}

// batch makes the messages of a shape.
func (l *lane) batch(shape string) (ms []message) {
	switch shape {
	case "several of one key":
		m := l.fresh()
		ms = []message{m, m, m, m}
	case "duplicates":
		ms = []message{l.again(), l.again(), l.again(), l.fresh()}
	case "DRIFT":
		m := l.again()
		m.value += " changed"
		n := l.fresh()
		o := n
		o.value += " changed"
		ms = []message{m, n, o, n}
	case "INVALID":
		ms = []message{l.fresh(), l.invalid(), l.fresh(), l.invalid()}
	case "several chunks":
		for range 2*chunkRecords + 1 {
			ms = append(ms, l.fresh())
			ms[len(ms)-1].partition = 0
		}
		ms = append(ms, ms[0], ms[chunkRecords])
	case "several strands": // each scope stays on its partition
		for range partitions * (chunkRecords + 1) {
			ms = append(ms, l.fresh())
		}
		ms = append(ms, ms[:partitions]...)
	case "mixed partitions":
		for i := range 2 * partitions {
			m := l.fresh()
			ms = append(ms, m)
			m.partition = l.part(i + 1)
			ms = append(ms, m)
		}
	case "window over":
		for i := range 3 {
			ms = append(ms, message{scope: l.scopes[0], key: shortKey + fmt.Sprint(i), value: "of a window", partition: l.part(i)})
		}
	case versionsShape:
		ms = l.nextVersions(2 * len(versions)) // one document whole, wherever the last batch ended
	case reportsShape:
		ms = l.reports()
	case oversize:
		m := l.fresh()
		small := m
		m.value, m.code = strings.Repeat("x", cleanMax+1000), refused
		m.aliases, small.aliases = m.key+"-a", m.key+"-a"
		n, o := l.fresh(), small
		n.partition = m.partition
		o.key += "-o" // of a key that goes with it
		ms = []message{n, m, small, o}
	case reference:
		m := l.fresh()
		m.value, m.code = strings.Repeat("x", deadMax+500), refused
		ms = []message{m, l.fresh()}
	case observedInvalid:
		m := l.fresh()
		m.scope, m.key, m.value, m.code = l.scopes[len(l.scopes)-1], "", strings.Repeat("x", cleanMax+1000), refused
		ms = []message{m, l.fresh()}
	case rejectedShape:
		m := l.fresh()
		m.key, m.code = "poison"+m.key, rejected
		ms = []message{l.fresh(), m, l.fresh()}
	case "aliases":
		ms = l.chain(l.fresh())
	case "aliases of those before":
		m := l.again()
		n := m
		n.key += "-n" // a key of its own, and those of a message that was sent long ago
		ms = append(l.chain(m), n, m)
	case "redelivered":
		ms = []message{l.fresh(), l.again(), l.fresh()}
	default:
		ms = []message{l.fresh()}
	}
	return ms
}

// chain are messages after m that share keys with it and with each other, some by
// an alias only, some with other bytes. Which of them is the first of a key goes by
// what became of those before.
func (l *lane) chain(m message) []message {
	with := func(key, aliases string, changed bool) message {
		n := m
		n.key, n.aliases = key, aliases
		if changed {
			n.value += " changed"
		}
		n.partition = l.part(l.number(partitions))
		return n
	}
	l.keys++
	// With a dot, or "k3" and "2" would be the key of a fresh message of another partition.
	p, a := fmt.Sprintf("k%d.", l.keys), fmt.Sprintf("a%d.", l.keys)
	m.aliases = a + "1"
	return []message{
		m, with(p+"2", a+"1", false), with(p+"2", a+"2", true), with(p+"3", a+"2 "+a+"1", false), with(a+"1", "", true), with(p+"4", a+"3 "+p+"2", false),
	}
}

// invalid is a message that cannot be judged.
func (l *lane) invalid() message {
	m := l.fresh()
	switch l.number(3) {
	case 0:
		m.key, m.code = "", noKey
	case 1:
		m.value, m.code = strings.Repeat("x", maxRecord), topics.CodeRecordTooLarge
	default:
		m.scope, m.code = "nonsense", badScope
	}
	return m
}

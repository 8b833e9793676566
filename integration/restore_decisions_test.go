package integration

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/integration/invariants"
	"dedupledger/internal/dev/devservices"
)

func operateOnOwnPostgres(t *testing.T, s setup) (*operated, *devservices.Postgres) {
	t.Helper()
	s.Unprepared = true
	b, pg := bundleOnOwnPostgres(t, s)
	o := operate(t, b, true)
	o.f = o.start(t, 0, oneSession)
	return o, pg
}

// verdictsOf sends messages and returns their verdicts.
func (b *bundle) verdictsOf(t *testing.T, messages ...message) (verdicts []string) {
	t.Helper()
	before := len(b.books())
	b.submit(t, messages...)
	b.awaitDrained(t)
	outputs := map[place]string{}
	for _, out := range b.observeOnly(t).Outputs {
		outputs[out.Origin] = out.Status()
	}
	for _, s := range b.books()[before:] {
		verdicts = append(verdicts, outputs[s.Place])
	}
	return verdicts
}

func (o *operated) erase(t *testing.T, tenant string) result {
	t.Helper()
	r := o.try(t, []string{"DEDUP_POSTGRES_URL=" + o.db.OwnerURL}, "tenant", "erase", tenant, "--live", "--reason", "contract ended")
	require.Zero(t, r.code, r.stderr)
	return r
}

func (b *bundle) rowsOf(t *testing.T, tenant string) int64 {
	t.Helper()
	return b.sumOf(t, `select count(*) from (select scope from dedup_ledger union all select scope from dedup_event
		union all select scope from dedup_hour) x where scope like $1 || ':%'`, tenant)
}

// forRestores runs a test with a filter that outlives the restore and with one that starts after it.
func forRestores(t *testing.T, s setup, test func(t *testing.T, o *operated, backUp func() (restore func()))) {
	t.Helper()
	for name, restart := range map[string]bool{"under a running filter": false, "before a start": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o, pg := operateOnOwnPostgres(t, s)
			test(t, o, func() func() {
				backup := o.copyData(t, pg)
				return func() {
					if restart {
						o.f.term(t)
					}
					o.putBack(t, pg, backup)
					if restart {
						o.f = o.start(t, 0, oneSession)
					}
				}
			})
		})
	}
}

// The backup has one of the reopened rows. The others are recovered, in either order of
// the partitions.
func TestRestoreKeepsAReopen(t *testing.T) {
	t.Parallel()
	forRestores(t, setup{Hub: true, Partitions: 2}, func(t *testing.T, o *operated, backUp func() func()) {
		copyOf := func(partition int, number string, quantity int) message {
			return in(partition, order("acme:edifact", number, quantity))[0]
		}
		o.verdictsOf(t, copyOf(0, "saved", 5))
		restore := backUp()
		o.verdictsOf(t, copyOf(0, "a", 5), copyOf(1, "b", 5), copyOf(0, "awaited", 5))
		for _, number := range []string{"a", "b", "awaited", "saved"} {
			actDone[client.Reopening](t, o, "reopen", "acme:edifact", invariants.DocumentKey(number))
		}
		again := []message{copyOf(1, "a", 6), copyOf(0, "b", 6)}
		require.Equal(t, []string{"NEW", "NEW"}, o.verdictsOf(t, again...))
		restore()
		again = append(again, copyOf(0, "awaited", 5), copyOf(1, "saved", 5))
		require.Equal(t, []string{"SEEN", "SEEN", "NEW", "NEW"}, o.verdictsOf(t, again...))
		o.refused(t, "already reopened", "reopen", "acme:edifact", invariants.DocumentKey("a"))
	})
}

//suite:full
func TestRestoreKeepsAnActivation(t *testing.T) {
	t.Parallel()
	forRestores(t, setup{Hub: true, Partitions: 1, Flows: readsX12}, func(t *testing.T, o *operated, backUp func() func()) {
		restore := backUp()
		o.changeRules(t, readsX12, readsEDIFACT)
		active := ask[string](t, o.bundle, `select fingerprint from dedup_meta`)
		invoice := in0(order("acme:strict", "1", 5))
		require.Equal(t, []string{"NEW"}, o.verdictsOf(t, invoice))
		restore()
		require.Equal(t, []string{"SEEN"}, o.verdictsOf(t, invoice))
		require.Equal(t, active, ask[string](t, o.bundle, `select fingerprint from dedup_meta`))
		require.EqualValues(t, 1, o.sumOf(t, `select count(*) from dedup_action where kind = 'config.activate' and reason = 'test'`))
		require.True(t, ask[bool](t, o.bundle, `select (rules#>'{0,file,binding}')::boolean from dedup_meta`), "no restart may undo it")
	})
}

// On an empty ledger a filter stores its own rules before it repeats the activations.
//
//suite:full
func TestRestoreToAnEmptyLedgerKeepsAnActivation(t *testing.T) {
	t.Parallel()
	b, pg := bundleOnOwnPostgres(t, setup{Partitions: 1, Flows: readsEDIFACT, NoTopics: true})
	o := operate(t, b, true)
	backup := o.copyData(t, pg)
	require.Zero(t, o.sumOf(t, `select count(fingerprint) from dedup_meta`))

	o.f = o.start(t, 0, oneSession)
	invoice := in0(order("acme:strict", "1", 5))
	require.Equal(t, []string{"NEW"}, o.verdictsOf(t, invoice))
	o.changeRules(t, readsEDIFACT, readsX12)

	o.f.term(t)
	o.putBack(t, pg, backup)
	o.f = o.start(t, 0, oneSession)
	require.Equal(t, []string{"SEEN"}, o.verdictsOf(t, invoice))
}

// The backup has no rules, so only the receipt of the first start knows the rules that made the invoice's key.
//
//suite:full
func TestRestoreToAnEmptyLedgerKeepsTheFirstRules(t *testing.T) {
	t.Parallel()
	for name, activatesFirst := range map[string]bool{"an activation": true, "a start": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, pg := bundleOnOwnPostgres(t, setup{Partitions: 1, Flows: readsEDIFACT, NoTopics: true})
			o := operate(t, b, true)
			backup := o.copyData(t, pg)

			o.f = o.start(t, 0, oneSession)
			invoice := in0(order("acme:strict", "1", 5))
			require.Equal(t, []string{"NEW"}, o.verdictsOf(t, invoice))
			o.f.term(t)

			o.putBack(t, pg, backup)
			o.edit(t, readsEDIFACT, readsX12)
			if !activatesFirst {
				waiting := o.launch(t, 0, oneSession)
				waiting.awaitReason(t, "not the active ones")
				waiting.term(t)
			}
			o.command(t, nil, "config", "activate", "--reason", "test")
			o.f = o.start(t, 0, oneSession)
			require.Equal(t, []string{"SEEN"}, o.verdictsOf(t, invoice))
		})
	}
}

// Without the lost activation, nothing would say that the invoice has a key under other rules.
//
//suite:full
func TestActivationBetweenARestoreAndTheFirstFilter(t *testing.T) {
	t.Parallel()
	o, pg := operateOnOwnPostgres(t, setup{Partitions: 1, Flows: readsX12})
	backup := o.copyData(t, pg)
	o.changeRules(t, readsX12, readsEDIFACT)
	invoice := in0(order("acme:strict", "1", 5))
	require.Equal(t, []string{"NEW"}, o.verdictsOf(t, invoice))
	o.f.term(t)
	o.putBack(t, pg, backup)
	o.edit(t, readsEDIFACT, readsX12)
	o.command(t, nil, "config", "activate", "--reason", "back")
	o.f = o.start(t, 0, oneSession)
	require.Equal(t, []string{"SEEN"}, o.verdictsOf(t, invoice))
}

//suite:full
func TestRestoreKeepsAnErasure(t *testing.T) {
	t.Parallel()
	forRestores(t, setup{Hub: true, Partitions: 1}, func(t *testing.T, o *operated, backUp func() func()) {
		traffic := func(name string) (all []message) {
			for _, scope := range []string{"acme:edifact", "acme2:edifact"} {
				all = append(all, in(0, order(scope, name, 5), order(scope, name, 6), cutOrder(scope, name))...)
			}
			return all
		}
		o.verdictsOf(t, append(traffic("1"), in0(keyed("acme:rest", "secret-key", []byte("x"))))...)
		restore := backUp()
		o.verdictsOf(t, traffic("2")...)
		actDone[client.Reopening](t, o, "reopen", "acme:rest", "secret-key")
		kept := o.rowsOf(t, "acme2")
		require.NotContains(t, o.erase(t, "acme").stderr, "restore")
		require.Equal(t, []string{"NEW"}, o.verdictsOf(t, in0(keyed("acme:rest", "later", []byte("x")))), "a new contract")

		restore()
		require.Equal(t, []string{"SEEN"}, o.verdictsOf(t, in0(keyed("acme:rest", "later", []byte("x")))))
		require.Equal(t, "hdr:later", ask[string](t, o.bundle, `select string_agg(distinct coalesce(key, '?'), ' ')
			from (select scope, key from dedup_ledger union all select scope, key from dedup_event) x where scope like 'acme:%'`))
		require.EqualValues(t, 2, o.sumOf(t, `select sum(count)::bigint from dedup_hour where scope like 'acme:%'`))
		require.GreaterOrEqual(t, o.rowsOf(t, "acme2"), kept)

		compacted := map[string][]byte{}
		for _, r := range o.committed(t, o.topic) {
			compacted[string(r.Key)] = r.Value
		}
		for key, value := range compacted {
			require.NotContains(t, key+string(value), "secret-key")
		}
	})
}

// No filter runs between the erasure and the restore, so the command writes the receipt.
// The same command on a copy of the database must not.
//
//suite:full
func TestOnlyTheFilteredDatabaseWritesReceipts(t *testing.T) {
	t.Parallel()
	o, pg := operateOnOwnPostgres(t, setup{Hub: true, Partitions: 1})
	backup := o.copyData(t, pg)
	o.verdictsOf(t, in(0, order("acme:edifact", "1", 5), order("beta:edifact", "1", 5))...)
	o.f.term(t)
	o.erase(t, "acme")

	o.putBack(t, pg, backup) // for the command, a copy: no filter has seen it
	require.Contains(t, o.erase(t, "beta").stderr, "restore")
	require.Contains(t, o.try(t, nil, "doctor").stdout, "tenant.erase")
	require.Len(t, o.committed(t, o.topic), 3, "the first rules, the first position, and the erasure of acme")

	o.putBack(t, pg, backup)
	o.start(t, 0, oneSession)
	o.awaitDrained(t)
	require.Zero(t, o.rowsOf(t, "acme"))
	require.NotZero(t, o.rowsOf(t, "beta"))
}

//suite:full
func TestDecisionsWithoutTheOperatorTopic(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true}), false)
	o.f = o.start(t, 0, oneSession)
	o.verdictsOf(t, in0(keyed("acme:rest", "a", []byte("x"))))
	require.Contains(t, actDone[client.Reopening](t, o, "reopen", "acme:rest", "a").Warning, o.topic)

	awaitReceipt := func() {
		until(t, "the receipt", func(context.Context) (bool, error) {
			return slices.ContainsFunc(o.committed(t, o.topic), func(r *kgo.Record) bool {
				return strings.Contains(string(r.Value), "hdr:a")
			}), nil
		})
	}
	o.grant(t)
	o.ensureTopics(t)
	awaitReceipt()
	o.recreate(t, o.topic)
	awaitReceipt()
}

//suite:full
func TestActionsSendNothingOfAnErasedTenant(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Hub: true, Partitions: 1, NoTopics: true}), true)
	o.f = o.start(t, 0, oneSession)
	o.produce(t, in(0, order("acme:edifact", "1", 5), order("acme:edifact", "1", 6), order("acme:edifact", "1", 7), order("beta:edifact", "1", 5))...)
	o.awaitDrained(t)
	o.resent(t, "release", o.raw[0]+"/0/1")
	o.erase(t, "acme")

	o.refused(t, "was erased", "release", o.raw[0]+"/0/2")
	r := o.act(t, "replay", "--topic", o.raw[0], "--offsets", "0:0-3", "--id", "R1")
	require.Zero(t, r.code, r.stderr)
	require.Contains(t, r.stdout+r.stderr, "erasure of acme")
	sent := o.committed(t, o.clean[0])
	require.Len(t, sent, 4)
	require.Equal(t, "beta:edifact", string(sent[3].Key))
}

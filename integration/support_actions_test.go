package integration

import (
	"context"
	"encoding/json"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/integration/invariants"
	"dedupledger/internal/core/acl"
	"dedupledger/internal/dev/devservices"
)

// operated is a bundle with its own operator topic, and the record of what was asked for.
type operated struct {
	*bundle
	topic    string
	f        *filter
	asked    invariants.Actions
	redriven map[place]want // what the redriven copy of a raw record should become
}

// operate migrates and configures a bundle that has no topics yet.
// Without ready, the operator topic and its ACLs are missing.
func operate(t *testing.T, b *bundle, ready bool) *operated {
	t.Helper()
	if b.unprepared {
		b.migrate(t)
	}
	if !ready {
		b.ensureTopics(t)
	}
	o := withOperatorTopic(t, b)
	if ready {
		o.grant(t)
		b.ensureTopics(t)
	}
	return o
}

// withOperatorTopic names the bundle's own operator topic, without creating it.
func withOperatorTopic(t *testing.T, b *bundle) *operated {
	t.Helper()
	o := &operated{bundle: b, topic: "operator." + b.id, redriven: map[place]want{}}
	o.asked.Due, o.asked.Reopened = map[invariants.Copy]bool{}, map[place]bool{}
	o.edit(t, "topics:\n", "topics:\n  operator: "+o.topic+"\n")
	t.Cleanup(func() { _, _ = b.admin.DeleteTopics(context.WithoutCancel(t.Context()), o.topic, o.items()) })
	b.allow(t, devservices.UserMaker, acl.Ensure([]acl.Name{acl.Named(o.topic), acl.Named(o.items())})...)
	return o
}

func (o *operated) items() string { return o.topic + "-items" }

func (o *operated) grant(t *testing.T) {
	t.Helper()
	o.grantReceipts(t)
	o.allow(t, devservices.UserFilter, acl.Items(acl.Named(o.items()))...)
}

func (o *operated) grantReceipts(t *testing.T) {
	t.Helper()
	o.allow(t, devservices.UserFilter,
		acl.Entry{Resource: acl.Topic, Name: acl.Named(o.topic), Operation: acl.Read},
		acl.Entry{Resource: acl.Topic, Name: acl.Named(o.topic), Operation: acl.Write},
		acl.Entry{Resource: acl.Topic, Name: acl.Named(o.raw[0]), Operation: acl.Write})
}

func (o *operated) edit(t *testing.T, from, to string) {
	t.Helper()
	text, err := os.ReadFile(o.config)
	require.NoError(t, err)
	require.Contains(t, string(text), from)
	require.NoError(t, os.WriteFile(o.config, []byte(strings.Replace(string(text), from, to, 1)), 0o600))
}

// changeRules restarts the filter with other key rules.
func (o *operated) changeRules(t *testing.T, from, to string) {
	t.Helper()
	o.f.term(t)
	o.edit(t, from, to)
	o.command(t, nil, "config", "activate", "--reason", "test")
	o.f = o.start(t, 0)
}

// feed produces messages to partition 0 and returns their places once they have outputs.
func (o *operated) feed(t *testing.T, messages ...message) (at []place) {
	t.Helper()
	before := len(o.books())
	o.produce(t, in(0, messages...)...)
	o.awaitOutputs(t)
	for _, s := range o.books()[before:] {
		at = append(at, s.Place)
	}
	return at
}

func (o *operated) due(action string, of ...place) {
	for _, p := range of {
		o.asked.Due[invariants.Copy{Action: action, Of: p}] = true
	}
}

func (o *operated) act(t *testing.T, args ...string) result {
	t.Helper()
	return o.try(t, []string{"DEDUP_SERVER=" + o.f.url}, slices.Concat(args, []string{"--reason", "INC-88"})...)
}

// actDone runs an action that must succeed.
func actDone[T any](t *testing.T, o *operated, args ...string) (answer T) {
	t.Helper()
	r := o.act(t, slices.Concat(args, []string{"-o", "json"})...)
	require.Zero(t, r.code, "%v\n%s%s", args, r.stdout, r.stderr)
	require.NoError(t, json.Unmarshal([]byte(r.stdout), &answer))
	return answer
}

// actTwice runs an action as two operators at once, who must get the same answer.
func actTwice[T any](t *testing.T, o *operated, args ...string) T {
	t.Helper()
	var answers [2]T
	var both sync.WaitGroup
	for i := range answers {
		both.Go(func() { answers[i] = actDone[T](t, o, args...) })
	}
	both.Wait()
	require.False(t, t.Failed())
	for _, answer := range answers {
		if r, is := any(answer).(client.ResendResponse); is {
			for i := range r.Items {
				r.Items[i].Repeated = false // depends on who came first
			}
		}
	}
	require.Equal(t, answers[0], answers[1])
	return answers[0]
}

func (o *operated) resent(t *testing.T, args ...string) client.ResendResult {
	t.Helper()
	return actDone[client.ResendResponse](t, o, args...).Items[0]
}

func (o *operated) refused(t *testing.T, why string, args ...string) {
	t.Helper()
	r := o.act(t, args...)
	require.Contains(t, r.stdout+r.stderr, why, "%v", args)
	require.NotZero(t, r.code, "%v", args)
}

func (o *operated) committed(t *testing.T, topic string) []*kgo.Record {
	t.Helper()
	records, err := invariants.ReadCommitted(t.Context(), o.brokers, o.admin, topic)
	require.NoError(t, err)
	return records
}

// verify books the redriven records and checks all invariants. Call it once.
func (o *operated) verify(t *testing.T) {
	t.Helper()
	var redriven []place
	books := o.books()
	for _, r := range o.committed(t, o.raw[0]) {
		if of, is := invariants.RedriveOf(r); is {
			first := books[slices.IndexFunc(books, func(s sent) bool { return s.Place == of })]
			first.Want, redriven = o.redriven[of], append(redriven, of)
			o.book(first.At, []message{first.Message}, []*kgo.Record{r})
		}
	}
	o.awaitOutputs(t)
	seen, err := o.observe(t.Context())
	require.NoError(t, err)
	seen.Actions = o.asked
	seen.SplitCopies()
	for _, of := range redriven {
		seen.AddRedrive(of)
	}
	require.NoError(t, seen.Judge())
}

// The rule readsX12 makes dead letters of acme:strict orders, until it is replaced by readsEDIFACT.
const (
	readsX12     = `- {match: "acme:strict", extractors: [header, x12]}`
	readsEDIFACT = `- {match: "acme:strict", extractors: [header, edifact]}`
)

// feedDead produces orders that become dead letters, and expects their redrive.
func (o *operated) feedDead(t *testing.T, orders ...message) []place {
	t.Helper()
	dead := slices.Clone(orders)
	for i := range dead {
		dead[i].Want = want{Code: "key.not_found"}
	}
	at := o.feed(t, dead...)
	for i, m := range orders {
		o.redriven[at[i]] = m.Want
	}
	o.due("redrive", at...)
	return at
}

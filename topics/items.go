package topics

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/internal/core/acl"
)

// itemsSuffix makes the items topic's name from the operator topic's, so hubs that share a cluster need no further setting.
const itemsSuffix = "-items"

// CompactionLag is the items topic's max.compaction.lag.ms. By default Kafka compacts only when half of a log is
// new, and would keep an erased tenant's payloads until then.
const CompactionLag = 6 * time.Hour

// Items is the compacted topic in which the records of open review items are saved: by default dedup-operator-items.
func (r *Router) Items() string { return r.names.Operator + itemsSuffix }

// IsInternal reports whether a name is that of the operator topic or the items topic.
func (r *Router) IsInternal(topic string) bool { return topic == r.Operator() || topic == r.Items() }

// asItems makes t the definition of a new items topic.
func (t *topicState) asItems() {
	t.settings[cfgCleanup] = "compact"
	t.settings[cfgCompactionLag] = strconv.FormatInt(CompactionLag.Milliseconds(), 10)
	t.settings[cfgMaxBytes] = strconv.Itoa(1 << 20)
	delete(t.settings, cfgRetention)
}

// CreateItems creates the items topic with the replication of the operator topic. A filter does that if it finds none.
func CreateItems(ctx context.Context, adm *kadm.Client, router *Router, who acl.Principal) error {
	have, err := FetchLayout(ctx, adm, router.Operator())
	if err != nil {
		return err
	}
	operator, exists := have.topics[router.Operator()]
	if !exists {
		return fmt.Errorf("%s does not exist; create it with: dedup topics ensure", router.Items())
	}

	p := Plan{Create: Create{Replication: int16(operator.replicas)}} //nolint:gosec // Kafka's is an int16
	t := p.state(router.Items(), roleRaw, 1, have)
	t.asItems()
	r := Report{principal: who}
	return r.create(ctx, adm, []*topicState{t})
}

// items creates or checks the items topic. The filter works without it, so a refusal is only a note.
func (r *Report) items(ctx context.Context, adm *kadm.Client, p *Plan) error {
	name := p.Router.Items()
	have, err := FetchLayout(ctx, adm, name)
	if err != nil {
		return err
	}
	fitted := *p
	fitted.Create.Replication = r.operatorReplication(p.Create.Replication)
	t := fitted.state(name, roleRaw, 1, have)

	switch {
	case t.present:
		t.unread = len(have.lacksCompare([]string{name})) > 0
		err = describe(ctx, adm, []*topicState{t})
		r.itemsCleanup(&comparison{plan: p}, t)
	case p.CheckOnly:
	case have.hidden[name]:
		err = &acl.MissingError{Principal: r.principal, Rights: acl.Ensure([]acl.Name{acl.Named(name)})}
	default:
		t.asItems()
		err = r.create(ctx, adm, []*topicState{t})
	}

	const needed = "without this topic, retention deletes the records of open review items: "
	switch missing, denied := errors.AsType[*acl.MissingError](err); {
	case denied:
		r.Notes = append(r.Notes, Mismatch{Topic: name, Text: needed + "creating it is not permitted", Repair: r.principal.Commands(missing.Rights)[0]})
	case refusedByPolicy(err):
		r.Notes = append(r.Notes, Mismatch{Topic: name, Text: needed + err.Error(), Repair: "ask the cluster's administrator for this topic, compacted and with one partition"})
	default:
		return err
	}
	return nil
}

// itemsCleanup reports settings under which Kafka deletes a saved record too early, or never.
func (r *Report) itemsCleanup(c *comparison, t *topicState) {
	if policy, known := t.settings[cfgCleanup]; known && strings.Contains(policy, "delete") {
		r.Mismatches = append(r.Mismatches, Mismatch{
			Topic: t.name, Text: cfgCleanup + "=" + policy + ": the records of open review items expire", Repair: c.set(t, cfgCleanup, "compact"),
		})
	}

	const longest = 7 * 24 * time.Hour // some clusters allow no less
	if lag, known := t.number(cfgCompactionLag); known && lag > longest.Milliseconds() {
		r.Notes = append(r.Notes, Mismatch{
			Topic: t.name, Text: fmt.Sprintf("%s=%d: Kafka may keep the records of an erased tenant that long", cfgCompactionLag, lag),
			Repair: c.set(t, cfgCompactionLag, strconv.FormatInt(CompactionLag.Milliseconds(), 10)),
		})
	}
}

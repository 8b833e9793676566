package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
)

// The topics billing and shipping get the same events, of one flow and with the tenant in a header.
// Each has its own clean topic, so the model treats an event's two copies as two messages.
const (
	billing       = "billing"
	shipping      = "shipping"
	shippingClean = "shipping.clean" // billing uses the clean topic of all others
	eventsFlow    = "events"
	tenantHeader  = "tenant-id"
)

func (m message) isEvent() bool { return m.flow == billing || m.flow == shipping }

// onOtherTopic returns the same event on the other topic.
func (m message) onOtherTopic() message {
	if m.flow == billing {
		m.flow = shipping
	} else {
		m.flow = billing
	}
	return m
}

// cleanRole returns the role of the message's clean topic.
func (m message) cleanRole() string {
	if m.flow == shipping {
		return shippingClean
	}
	return clean
}

// outputs returns the roles of the output topics that exist.
func (c *cluster) outputs() []string {
	roles := []string{clean, duplicates, deadLetter}
	if c.topics[shippingClean] != nil {
		roles = append(roles, shippingClean)
	}
	return roles
}

// eventEntries returns the entries of both topics in topics.ids, if they exist.
func (c *cluster) eventEntries() (entries []string) {
	if c.topics[billing] == nil {
		return nil
	}
	for _, role := range []string{billing, shipping} {
		into := c.topics[message{flow: role}.cleanRole()]
		entries = append(entries, fmt.Sprintf("%s: {id: /id, tenant: 'header:%s', flow: %s, window: 30d, clean: %s}",
			c.topics[role].name, tenantHeader, eventsFlow, into.name))
	}
	return entries
}

// withDestinations turns one message of every third seed into an event. Each of its steps takes
// one of the two topics, and half of its records are also written to the other.
func withDestinations(seed uint64, q sequence) sequence {
	rng := rand.New(rand.NewPCG(seed, 5))
	first := slices.IndexFunc(q, func(s step) bool { return s.sends() && slices.Contains(flows, s.message.flow) })
	if rng.IntN(3) > 0 || first < 0 || q.has("copy") { // a staging copy needs other topics
		return q
	}

	replaced := q[first].message
	var changed sequence
	for _, s := range q {
		if s.variant == clean && rng.IntN(2) == 0 && slices.Contains(s.operation.later, shippingClean) {
			s.variant = shippingClean
		}
		if s.message != replaced {
			changed = append(changed, s)
			continue
		}

		s.message.flow = pick(rng, []string{billing, shipping})
		changed = append(changed, s)
		if s.sends() && rng.IntN(2) == 0 {
			s.message = s.message.onOtherTopic()
			changed = append(changed, s)
		}
	}
	return changed
}

package processor

import "dedupledger/topics"

// TopicKeyer is an optional part of Keyer. With it, a raw topic can say where its records have their ID.
type TopicKeyer interface {
	// ForTopic returns the Keyer of a raw topic's records, with the same optional parts.
	ForTopic(topic string) topics.Keyer
	// Listed reports whether that topic says where its ID is.
	Listed() bool
}

// selectTopic makes the decoder key the records of a raw topic. fixed says that the topic has a fixed
// scope. Its flow then says where the ID is, even if its name looks like the mirror of a listed topic.
func (d *decoder) selectTopic(topic string, fixed bool) {
	if topic == d.topic {
		return
	}
	if d.topic == "" {
		d.anyTopic = d.keyer
	}
	d.topic = topic

	keyer := d.anyTopic
	if byTopic, ok := keyer.(TopicKeyer); ok && !fixed {
		keyer = byTopic.ForTopic(topic)
	}
	d.useKeyer(keyer)
}

func (d *decoder) useKeyer(keyer Keyer) {
	d.keyer = keyer
	d.topicKeyer, _ = keyer.(TopicKeyer)
}

// listed reports whether the selected topic says where its ID is.
func (d *decoder) listed() bool { return d.topicKeyer != nil && d.topicKeyer.Listed() }

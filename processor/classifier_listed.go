package processor

// selectTopic makes the decoder key the records of a raw topic. fixed says that the topic has a fixed
// scope. Unless that comes from its entry, its flow then says where the ID is, even if its name looks
// like the mirror of a listed topic.
func (d *decoder) selectTopic(topic string, fixed bool) {
	if topic == d.topic {
		return
	}
	if d.topic == "" {
		d.anyTopic = d.keyer
	}
	d.topic = topic

	d.keyer = d.anyTopic.ForTopic(topic)
	if fixed && !d.keyer.HasTenant() {
		d.keyer = d.anyTopic
	}
}

package acl

// These lists are minimal: a test revokes each entry in turn and expects a
// failure.

// Raw returns the filter's ACLs on a raw topic.
func Raw(topic Name) List { return List{{Topic, topic, Read}} }

// Output returns the filter's ACLs on an output topic. Read is for recovery and
// DescribeConfigs is for max.message.bytes.
func Output(topic Name) List {
	return List{{Topic, topic, Read}, {Topic, topic, Write}, {Topic, topic, DescribeConfigs}}
}

// Items returns the filter's ACLs on the items topic. An existing one does not need Create.
func Items(topic Name) List {
	return List{{Topic, topic, Read}, {Topic, topic, Write}, {Topic, topic, Create}}
}

// Member returns the filter's ACLs on its group and transactional IDs. A
// transactional producer does not need IdempotentWrite.
func Member(group string) List {
	return List{{Group, Named(group), Read}, {TransactionalID, Prefix(group + "-"), Write}}
}

// Split returns the split stage's further ACLs on an intake topic and its raw topic. It also needs
// Read on its own group.
func Split(intake, raw Name) List { return List{{Topic, intake, Read}, {Topic, raw, Write}} }

// Filter returns all the ACLs that the filter needs.
func Filter(raw, outputs []Name, group string) List {
	var all List
	for _, n := range raw {
		all = append(all, Raw(n)...)
	}
	for _, n := range outputs {
		all = append(all, Output(n)...)
	}
	return append(all, Member(group)...)
}

// Ensure returns the ACLs for `dedup topics ensure`. Existing topics do not need
// Create.
func Ensure(topics []Name) List {
	var all List
	for _, n := range topics {
		all = append(all, Entry{Topic, n, Create}, Entry{Topic, n, Describe}, Entry{Topic, n, DescribeConfigs})
	}
	return all
}

// Check returns the ACLs for `dedup topics check`.
func Check(topics []Name) List {
	var all List
	for _, n := range topics {
		all = append(all, Entry{Topic, n, Describe}, Entry{Topic, n, DescribeConfigs})
	}
	return all
}

// Doctor returns the extra ACLs that let `dedup doctor` check the retention of raw
// topics.
func Doctor(raw []Name) List {
	var all List
	for _, n := range raw {
		all = append(all, Entry{Topic, n, DescribeConfigs})
	}
	return all
}

// Serve returns the ACLs that the API needs to read records by address. It joins
// no group.
func Serve(topics []Name) List { return Tail(topics) }

// Tail returns the ACLs for `dedup topics tail`. It joins no group.
func Tail(topics []Name) List {
	var all List
	for _, n := range topics {
		all = append(all, Entry{Topic, n, Read})
	}
	return all
}

package doctor

import (
	"context"

	"dedupledger/internal/core/acl"
	"dedupledger/topics"
)

// tryTransaction runs the test transaction on the operator topic, if the filter may write there.
// No output would do. A consumer of clean with Kafka's default isolation level would get the
// aborted record, and recovery could take its two offsets in any output for deleted records.
// checkRights finds a missing ACL on the outputs without writing.
func (p *checker) tryTransaction(ctx context.Context) Trial {
	topic := p.router.Operator()
	layout, err := topics.FetchLayout(ctx, p.adm, topic)
	if err != nil {
		return Trial{Topic: topic, Err: err}
	}
	write := acl.List{{Resource: acl.Topic, Name: acl.Named(topic), Operation: acl.Write}}
	if layout.Count(topic) == 0 || len(layout.Lacks(write)) > 0 {
		return Trial{}
	}
	return Try(ctx, p.clientOptions(), p.Config.Kafka.Group, topic)
}

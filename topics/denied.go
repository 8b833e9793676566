package topics

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/internal/core/acl"
)

// DeniedError lists the missing ACLs on a raw topic and its outputs.
type DeniedError struct {
	Raw    string
	Rights acl.List
	// Unread is true if the raw topic cannot be read or an output cannot be described,
	// which blocks every partition. Otherwise only partitions that need a missing ACL
	// are blocked.
	Unread bool
}

func (e *DeniedError) Error() string {
	return fmt.Sprintf("raw topic %q: missing ACL: %s", e.Raw, e.Rights)
}

func (l *Layout) denied(raw string, outputs []string) *DeniedError {
	e := &DeniedError{Raw: raw, Rights: l.Lacks(acl.Raw(acl.Named(raw)))}
	e.Unread = len(e.Rights) > 0
	for _, name := range outputs {
		e.Rights = append(e.Rights, l.Lacks(acl.Output(acl.Named(name)))...)
		e.Unread = e.Unread || l.hidden[name]
	}
	if len(e.Rights) == 0 {
		return nil
	}
	return e
}

// Hidden reports whether describing a requested topic was denied. Kafka then does
// not reveal whether it exists.
func (l *Layout) Hidden(topic string) bool { return l.hidden[topic] }

// Lacks returns the ACLs that the brokers deny (KIP-430). Missing topics and
// brokers that report no authorized operations deny nothing.
func (l *Layout) Lacks(rights acl.List) (missing acl.List) {
	for _, r := range rights {
		info, there := l.topics[r.Name.Text]
		switch {
		case l.hidden[r.Name.Text]:
			missing = append(missing, r)
		case there && len(info.allowed) > 0 && !slices.Contains(info.allowed, operation(r.Operation)):
			missing = append(missing, r)
		}
	}
	return missing
}

// lacksCompare returns the ACLs that Ensure lacks to inspect the topics. It needs
// Describe even to find that a topic is missing.
func (l *Layout) lacksCompare(names []string) (missing acl.List) {
	for _, name := range names {
		o := acl.DescribeConfigs
		if l.hidden[name] {
			o = acl.Describe
		}
		missing = append(missing, l.Lacks(acl.List{{Resource: acl.Topic, Name: acl.Named(name), Operation: o}})...)
	}
	return missing
}

func (p *Plan) principal() acl.Principal {
	return acl.Principal{Name: p.Principal, Bootstrap: p.Bootstrap}
}

func operation(o acl.Operation) kadm.ACLOperation {
	switch o {
	case acl.Read:
		return kmsg.ACLOperationRead
	case acl.Write:
		return kmsg.ACLOperationWrite
	case acl.Create:
		return kmsg.ACLOperationCreate
	case acl.Describe:
		return kmsg.ACLOperationDescribe
	case acl.DescribeConfigs:
		return kmsg.ACLOperationDescribeConfigs
	}
	return kmsg.ACLOperationUnknown
}

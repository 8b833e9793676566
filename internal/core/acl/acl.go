// Package acl lists the Kafka ACLs that each command needs and formats the
// kafka-acls.sh commands that grant them. It does no I/O.
package acl

import (
	"cmp"
	"fmt"
	"strings"
)

// Resource is a Kafka resource type, spelled as in kafka-acls.sh.
type Resource string

// The resource types that the filter uses.
const (
	Topic           Resource = "topic"
	Group           Resource = "group"
	TransactionalID Resource = "transactional-id"
)

// Operation is an ACL operation, spelled as in kafka-acls.sh. Read and Write imply
// Describe.
type Operation string

// The operations that the filter and its commands need.
const (
	Read            Operation = "Read"
	Write           Operation = "Write"
	Create          Operation = "Create"
	Describe        Operation = "Describe"
	DescribeConfigs Operation = "DescribeConfigs"
)

// Name is a literal or prefixed resource name.
type Name struct {
	Text     string
	Prefixed bool // Text is a prefix (KIP-290)
}

// Named is exactly one resource.
func Named(text string) Name { return Name{Text: text} }

// Prefix matches every resource whose name starts with text.
func Prefix(text string) Name { return Name{Text: text, Prefixed: true} }

// Entry allows one operation on a resource.
type Entry struct {
	Resource  Resource
	Name      Name
	Operation Operation
}

func (r Entry) String() string {
	name := r.Name.Text
	if r.Name.Prefixed {
		name += "*"
	}
	return fmt.Sprintf("%s on %s %s", r.Operation.name(), strings.ReplaceAll(string(r.Resource), "-", " "), name)
}

// name returns the spelling used in Kafka's documentation and logs.
func (o Operation) name() string {
	if o == DescribeConfigs {
		return "DESCRIBE_CONFIGS"
	}
	return strings.ToUpper(string(o))
}

// List holds the ACL entries of one principal.
type List []Entry

// String joins the entries with commas.
func (rs List) String() string {
	texts := make([]string, len(rs))
	for i, r := range rs {
		texts[i] = r.String()
	}
	return strings.Join(texts, ", ")
}

// Principal is the user and the bootstrap servers to name in grant commands.
type Principal struct {
	Name      string // User:dedup; "" where only the broker knows it
	Bootstrap string // host:port,…
}

// unknownPrincipal is a placeholder for the operator to fill in. Only the broker
// knows the principal of a certificate or token.
const unknownPrincipal = "User:NAME"

// Commands returns one kafka-acls.sh command per resource, in order of first
// appearance.
func (p Principal) Commands(rs List) []string {
	type key struct {
		resource Resource
		name     Name
	}
	var order []key
	operations := map[key][]Operation{}
	for _, r := range rs {
		k := key{r.Resource, r.Name}
		if operations[k] == nil {
			order = append(order, k)
		}
		operations[k] = append(operations[k], r.Operation)
	}
	lines := make([]string, len(order))
	for i, k := range order {
		lines[i] = p.command(k.resource, k.name, operations[k])
	}
	return lines
}

func (p Principal) command(resource Resource, name Name, operations []Operation) string {
	who := cmp.Or(p.Name, unknownPrincipal)
	var b strings.Builder
	fmt.Fprintf(&b, "kafka-acls.sh --bootstrap-server %s --add --allow-principal %s", p.Bootstrap, shell(who))
	for _, o := range operations {
		fmt.Fprintf(&b, " --operation %s", o)
	}
	fmt.Fprintf(&b, " --%s %s", resource, shell(name.Text))
	if name.Prefixed {
		b.WriteString(" --resource-pattern-type prefixed")
	}
	return b.String()
}

// shell quotes s for a shell if needed. Certificate names contain spaces.
func shell(s string) string {
	if s != "" && strings.Trim(s, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._:-") == "" {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}

// MissingError lists all the ACLs that a principal lacks and the commands that
// grant them.
type MissingError struct {
	Principal Principal
	Rights    List
}

func (e *MissingError) Error() string {
	who := "this client's Kafka principal"
	if e.Principal.Name != "" {
		who = "Kafka principal " + e.Principal.Name
	}
	return fmt.Sprintf("%s lacks %s; grant: %s", who, e.Rights, strings.Join(e.Principal.Commands(e.Rights), " && "))
}

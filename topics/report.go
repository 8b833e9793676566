package topics

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"dedupledger/internal/core/acl"
)

// Report is the result of Ensure.
type Report struct {
	DryRun     bool
	CheckOnly  bool
	Pattern    string     // topics.raw
	Created    []NewTopic // in the order of creation
	Present    []NewTopic // existing topics, with only the settings that were raised
	Mismatches []Mismatch
	Settings   map[string]map[string]string // with CheckOnly: the readable settings by topic
	Unread     acl.List                     // with Partial: the ACLs missing for a full check
	Operator   *Mismatch                    // what is wrong with the operator topic; the filter is not affected
	Notes      []Mismatch                   // settings worth knowing that need not be changed
	Unraised   []string                     // the clean topics whose retention the cluster refused to raise
	// RecordLimit is the largest max_record_bytes that the new topics allow, if the
	// cluster refused the planned size; otherwise 0.
	RecordLimit int64

	brokers   int           // of the cluster
	principal acl.Principal // the client's principal
}

// NewTopic is a topic with what it was, or would be, created with.
type NewTopic struct {
	Name        string
	Partitions  int32
	Replication int
	Settings    map[string]string
	Repair      string // the command that creates a missing topic
}

func (t NewTopic) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %d partitions, replication %d", t.Name, t.Partitions, t.Replication)
	for _, key := range settingOrder {
		if v, ok := t.Settings[key]; ok {
			fmt.Fprintf(&b, ", %s=%s", key, v)
		}
	}
	return b.String()
}

// Print writes one line per topic, then each mismatch with its repair command.
func (r *Report) Print(w io.Writer) error {
	var b strings.Builder
	created := "created      "
	present := "unchanged    "
	if r.CheckOnly {
		present = "exists       "
	}
	raised := "raised       "
	if r.DryRun {
		created = "would create "
		raised = "would raise  "
	}
	for _, t := range r.Created {
		if r.CheckOnly {
			fmt.Fprintf(&b, "missing      %s\n             repair: %s\n", t.Name, t.Repair)
			continue
		}
		b.WriteString(created + t.String() + "\n")
	}
	for _, t := range r.Present {
		if len(t.Settings) > 0 {
			b.WriteString(raised + t.String() + "\n")
			continue
		}
		b.WriteString(present + t.String() + "\n")
	}
	if len(r.Created)+len(r.Present) == 0 {
		fmt.Fprintf(&b, "no raw topic named, and none exists that matches %s: nothing to do\n", r.Pattern)
	}
	for _, m := range r.Mismatches {
		fmt.Fprintf(&b, "mismatch     %s: %s\n             repair: %s\n", m.Topic, m.Text, m.Repair)
	}
	notes := slices.Clone(r.Notes)
	if r.Operator != nil {
		notes = append(notes, *r.Operator)
	}
	for _, m := range notes {
		fmt.Fprintf(&b, "note         %s: %s\n             repair: %s\n", m.Topic, m.Text, m.Repair)
	}
	if _, err := io.WriteString(w, b.String()); err != nil {
		return fmt.Errorf("printing the report: %w", err)
	}
	return nil
}

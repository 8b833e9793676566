package doctor

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"dedupledger/internal/core/acl"
	"dedupledger/topics"
)

const areaTopics = "topics"

// JudgeTopics reports the results of `dedup topics check`. who is the principal named
// in grant commands.
func JudgeTopics(r *topics.Report, isRaw func(string) bool, who acl.Principal) (fs Findings) {
	for _, t := range r.Created {
		text := "%s is missing: partitions that need it are blocked"
		if isRaw(t.Name) {
			text = "%s is missing"
		}
		fs.add(Fail, areaTopics, t.Repair, text, t.Name)
	}
	for _, m := range r.Mismatches {
		fs.add(Fail, areaTopics, m.Repair, "%s %s", m.Topic, m.Text)
	}
	for _, m := range r.Notes {
		fs.add(Warn, areaTopics, m.Repair, "%s %s", m.Topic, m.Text)
	}
	if m := r.Operator; m != nil {
		fs.add(Warn, areaTopics, m.Repair, "%s: %s", m.Topic, m.Text)
	}
	if len(r.Unread) > 0 {
		fs.add(Warn, areaTopics, strings.Join(who.Commands(r.Unread), " && "), "not all settings could be compared: %s lacks %s", cmp.Or(who.Name, "this client's Kafka principal"), r.Unread)
	}
	if len(r.Present)+len(r.Created) == 0 {
		fs.add(Warn, areaTopics, "dedup topics ensure RAW-TOPIC", "no topic matches topics.raw %s, or ACLs hide them", r.Pattern)
	}
	if fs.Count(Fail) == 0 && len(r.Present) > 0 {
		var raws, outputs []string
		for _, t := range r.Present {
			text := t.Name + " " + strconv.Itoa(int(t.Partitions))
			if isRaw(t.Name) {
				raws = append(raws, text)
			} else {
				outputs = append(outputs, text)
			}
		}
		fs = append(Findings{{Level: OK, Area: areaTopics, Text: strings.Join(append(raws, outputs...), ", ")}}, fs...)
	}
	return fs
}

const areaACL = "acl"

// JudgeRights reports each missing ACL.
func JudgeRights(missing acl.List) (fs Findings) {
	for _, r := range missing {
		fs.add(Fail, areaACL, "dedup doctor --acls", "%s missing", r)
	}
	return fs.orOK(areaACL, "the filter has all required ACLs")
}

const areaRules = "rules"

// Window is a configured deduplication window.
type Window struct {
	Length time.Duration
	At     string // file and line
}

// RawRetentions returns the readable retentions of raw topics. Unlimited is the
// largest duration.
func RawRetentions(r *topics.Report, isRaw func(string) bool) map[string]time.Duration {
	all := map[string]time.Duration{}
	for topic, settings := range r.Settings {
		ms, err := strconv.ParseInt(settings["retention.ms"], 10, 64)
		if err != nil || !isRaw(topic) {
			continue
		}
		// Compaction alone keeps the last record of each key, however old.
		if settings["cleanup.policy"] == "compact" || ms < 0 || ms > int64(forever/time.Millisecond) {
			all[topic] = forever
			continue
		}
		all[topic] = time.Duration(ms) * time.Millisecond
	}
	return all
}

// forever is the retention of a topic without a time limit.
const forever = time.Duration(1<<63 - 1)

// days formats a duration as 3d, 2d4h or 90m.
func days(d time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case d == forever:
		return "no limit"
	case d >= day:
		text := fmt.Sprintf("%dd", d/day)
		if h := d % day / time.Hour; h > 0 && d < 10*day {
			text += fmt.Sprintf("%dh", h)
		}
		return text
	case d >= time.Hour:
		text := fmt.Sprintf("%dh", d/time.Hour)
		if m := d % time.Hour / time.Minute; m > 0 {
			text += fmt.Sprintf("%dm", m)
		}
		return text
	case d >= time.Minute:
		return fmt.Sprintf("%dm", d/time.Minute)
	}
	return d.Round(time.Second).String()
}

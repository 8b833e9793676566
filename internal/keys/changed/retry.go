package changed

import (
	"regexp"
	"slices"
	"strings"
)

// The names are matched in the form that Words gives them.
var (
	counterName = regexp.MustCompile(`^(x |is |num |current )?((delivery|send|publish|webhook|retry) )?` +
		`(attempts?|retry|retries|try|tries|resends?|redeliver(y|ies|ed))( (count|counter|number|num|no|nr))?$` +
		`|^(approximate )?(delivery|receive|send|dequeue) count$`)
	attemptIDName = regexp.MustCompile(`(^| )(attempt|retry|delivery|transmission|request|trace|span) ?(id|uuid|guid)$|^traceparent$`)
	timeName      = regexp.MustCompile(`(^| )(t|ts|at|time|timestamp|date|sent|created|updated)( (ms|us|ns|millis|utc))?$`)
	// plannedName matches the times that a message is about. A new one is a real change.
	plannedName = regexp.MustCompile(`(^| )(due|deadline|eta|until|from|to|starts?|ends?|begins?|valid|pickup|slot|appointment|effective)( |$)` +
		`|(^| )(schedul|plan|expir|expect|estimat|arriv|depart|promis)`)

	counterValue = regexp.MustCompile(`^(\d{1,6}|true|false)$`)
	clockValue   = regexp.MustCompile(`^(\d{4}-\d\d-\d\d[T ]|\w{3}, \d\d? \w{3} \d{4} )?\d\d:\d\d:\d\d([.,]\d+)? ?(Z|UTC|GMT|[+-]\d\d(:?\d\d)?)?$`)
	epochValue   = regexp.MustCompile(`^[12]\d{9}(\d{3}){0,3}(\.\d+)?$`) // seconds to nanoseconds since 1970

	wordStart = regexp.MustCompile(`([a-z0-9])([A-Z])`)
	separator = regexp.MustCompile(`[^\pL\pN]+`)
	// vagueName matches a name that means something only with its parent's, as in /attempt/id.
	vagueName = regexp.MustCompile(`^(id|uuid|guid|count|number|no|)$`)
)

// Words returns a field's name as words in lower case: "event id" for /data/eventId, and also
// for /event/id.
func Words(path string) string {
	var words string
	for _, name := range slices.Backward(strings.Split(path, "/")) {
		name = separator.ReplaceAllString(wordStart.ReplaceAllString(name, "$1 $2"), " ")
		words = strings.TrimSpace(strings.ToLower(strings.TrimSpace(name)) + " " + words)
		if !vagueName.MatchString(words) {
			break
		}
	}
	return words
}

// Kind says whether a producer may set a field anew in each retry.
type Kind int

// The kinds of fields. Only Content belongs to the message.
const (
	Content Kind = iota
	Time
	Counter // of attempts
	AttemptID
)

// KindOf goes by a field's name, and by some of its values.
func KindOf(path string, values ...string) Kind {
	name := Words(path)
	switch {
	case !printable(path):
		return Content
	case attemptIDName.MatchString(name):
		return AttemptID
	case counterName.MatchString(name) && allMatch(values, counterValue):
		return Counter
	case plannedName.MatchString(name):
		return Content
	case allMatch(values, clockValue):
		return Time
	case timeName.MatchString(name) && allMatch(values, epochValue): // an account's number can look the same
		return Time
	default:
		return Content
	}
}

// allMatch allows some nulls, as a first attempt has for the time of the last one.
func allMatch(values []string, form *regexp.Regexp) bool {
	return slices.ContainsFunc(values, form.MatchString) &&
		!slices.ContainsFunc(values, func(value string) bool { return value != "null" && !form.MatchString(value) })
}

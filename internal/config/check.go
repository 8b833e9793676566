package config

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"dedupledger/internal/base/connect"
	"dedupledger/internal/base/setting"
	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

// check validates settings against each other. It skips settings that are already invalid,
// because comparing their defaults would give misleading errors.
func (l *loader) check() {
	l.checkTimeouts()
	l.checkListeners()
	l.checkHTTP()
	l.checkConnections()
	l.checkPasswords()
	l.checkAccess()
	l.checkRedis()
	l.config.SchemaRegistry.check(l)
	l.checkTopics()
	l.checkIDs()
	l.checkCopies()
	l.checkArchive()
	l.checkRules()
}

// ok reports whether nothing is wrong with these settings so far.
func (l *loader) ok(paths ...string) bool {
	return !slices.ContainsFunc(l.problems, func(p setting.Problem) bool { return slices.Contains(paths, p.Path) })
}

// report records a problem at the location of path, or of other if path is unset.
func (l *loader) report(path, other, value, why string) {
	at, written := l.places[path]
	if !written {
		at = l.places[other]
	}
	if value != "" {
		value = strconv.Quote(value)
	}
	l.problems = append(l.problems, setting.Problem{At: at, Path: path, Value: value, Why: why})
}

// below requires d to be shorter than limit.
func (l *loader) below(path string, d time.Duration, other string, limit time.Duration, because string) {
	if d >= limit && l.ok(path, other) {
		l.report(path, other, setting.FormatDuration(d),
			fmt.Sprintf("must be below %s (%s): %s", other, setting.FormatDuration(limit), because))
	}
}

func (l *loader) checkTimeouts() {
	k, p := &l.config.Kafka, &l.config.Postgres
	l.below("kafka.rebalance_timeout", k.RebalanceTimeout, "kafka.transaction_timeout", k.TransactionTimeout,
		"otherwise a rebalance can fence a healthy process")
	l.below("postgres.lock_timeout", p.LockTimeout, "postgres.statement_timeout", p.StatementTimeout,
		"otherwise the lock timeout never fires")
}

// checkListeners rejects two listeners on one port. Port 0 picks a free port for each.
func (l *loader) checkListeners() {
	h := &l.config.HTTP
	host, port, err := net.SplitHostPort(h.Listen)
	opsHost, opsPort, opsErr := net.SplitHostPort(h.OpsListen)
	if err != nil || opsErr != nil || port != opsPort || port == "0" || !l.ok("http.listen", "http.ops_listen") {
		return
	}
	if host == opsHost || anyHost(host) || anyHost(opsHost) {
		l.report("http.ops_listen", "http.listen", h.OpsListen,
			fmt.Sprintf(`the port of http.listen (%s); write another one, "" to serve all at http.listen, or http.listen: ""`, h.Listen))
	}
}

func anyHost(host string) bool { return host == "" || host == "0.0.0.0" || host == "::" }

// checkConnections requires one connection per session, plus two for month maintenance and
// for rechecking blocked partitions.
func (l *loader) checkConnections() {
	sessions, maximum := l.config.Sessions(), l.config.Postgres.Pool.Max
	if maximum < sessions+2 && l.ok("postgres.pool.max", "processor.sessions") {
		l.report("postgres.pool.max", "processor.sessions", strconv.Itoa(maximum),
			fmt.Sprintf("must be at least processor.sessions + 2 (%d)", sessions+2))
	}
}

func (l *loader) checkPasswords() {
	c := l.config
	if !c.Kafka.SASL.Password.Inline.Empty() && c.Kafka.SASL.Password.File != "" {
		l.report("kafka.sasl.password_file", "kafka.sasl.password", "", "conflicts with kafka.sasl.password; set only one")
	}
	if !c.Redis.Password.Inline.Empty() && c.Redis.Password.File != "" {
		l.report("redis.password_file", "redis.password", "", "conflicts with redis.password; set only one")
	}
	if c.Postgres.Password.File != "" && hasPassword(c.Postgres.URL) {
		l.report("postgres.password_file", "postgres.url", "", "conflicts with the password in postgres.url; set only one")
	}
	l.checkAWSIAM()
	l.checkPasswordFile("kafka.brokers", "kafka.sasl.password_file", c.Kafka.SASL.Password)
	l.checkPasswordFile("redis.addrs", "redis.password_file", c.Redis.Password)
	l.checkSentinel()
	l.checkPasswordFile("postgres.url", "postgres.password_file", c.Postgres.Password)
}

// opens reports whether the command connects to the service behind this setting. Other
// services' files need not exist, for example in a migration job.
func (l *loader) opens(store string) bool {
	return slices.Contains(l.required, store) || store == "redis.addrs" && slices.Contains(l.required, UsesRedis)
}

func (l *loader) checkPasswordFile(store, path string, p connect.Password) {
	if p.File == "" || !l.opens(store) {
		return
	}
	if _, err := p.Read(); err != nil {
		l.report(path, path, "", err.Error())
	}
}

// checkCopies limits payload_copies to the stored duplicate events, because a redelivered
// duplicate gets its ordinal from its event.
func (l *loader) checkCopies() {
	copies, kept := l.config.Duplicates.PayloadCopies, l.config.Sightings.KeepPerKey
	if copies > kept && l.ok("duplicates.payload_copies", "sightings.keep_per_key") {
		l.report("duplicates.payload_copies", "sightings.keep_per_key", strconv.Itoa(copies),
			fmt.Sprintf("must be at most sightings.keep_per_key (%d), because only stored duplicates are numbered", kept))
	}
}

// checkTopics reports the validation errors of package topics.
func (l *loader) checkTopics() {
	_, err := l.config.Router()
	_, inputErr := l.config.Input()
	before := loader{problems: l.problems}
	for _, fault := range append(joined(err), joined(inputErr)...) {
		name := &topics.NameError{Field: "topics.raw", Allowed: fault.Error()}
		errors.As(fault, &name)
		other := name.Field
		if name.Field == "topics.clean" {
			other = "topics.raw" // blamed if topics.clean has its default
		}
		if before.ok(name.Field) {
			l.report(name.Field, other, name.Value, name.Allowed)
			l.problems[len(l.problems)-1].Harmful = errors.As(fault, new(*topics.LoopError))
		}
	}
}

// joined takes an errors.Join apart.
func joined(err error) []error {
	if err == nil {
		return nil
	}
	if many, ok := err.(interface{ Unwrap() []error }); ok {
		return many.Unwrap()
	}
	return []error{err}
}

func (l *loader) checkRules() {
	set, err := l.config.Rules()
	if faults, ok := errors.AsType[setting.Problems](err); ok {
		l.problems = append(l.problems, faults...)
	}
	if err == nil {
		_, longest := set.Windows()
		l.checkMonths(longest)
	}
}

// checkMonths requires every window to end before its month may be dropped, which is when
// months.keep whole months separate it from the current one.
func (l *loader) checkMonths(longest rules.Setting[time.Duration]) {
	kept := l.config.Months.Shortest()
	if longest.Value <= kept || !l.ok("months.keep") {
		return
	}
	at := l.places["months.keep"]
	if at == (setting.Place{}) {
		at = longest.At
	}
	l.problems = append(l.problems, setting.Problem{
		At: at, Path: "months.keep", Value: strconv.Quote(strconv.Itoa(l.config.Months.Keep)),
		Why: fmt.Sprintf("keeps %s online, but the longest window is %s (%s)",
			setting.FormatDuration(kept), setting.FormatDuration(longest.Value), longest.At),
	})
}

// Shortest returns the minimum length of Keep consecutive months, which is how long a row
// is guaranteed to stay online.
func (m Months) Shortest() time.Duration {
	shortest := time.Duration(0)
	for start := range 12 {
		from := time.Date(2001, time.Month(start+1), 1, 0, 0, 0, 0, time.UTC)
		if d := from.AddDate(0, m.Keep, 0).Sub(from); start == 0 || d < shortest {
			shortest = d
		}
	}
	return shortest
}

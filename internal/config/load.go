package config

import (
	"slices"
	"strings"

	"dedupledger/internal/base/setting"
)

// Warning is a configuration issue that does not prevent startup.
type Warning struct {
	At   setting.Place
	Text string
}

func (w Warning) String() string { return w.At.String() + ": " + w.Text }

// Required are the keys that must be set, and UsesRedis.
func Required() []string { return []string{"kafka.brokers", UsesRedis, "postgres.url"} }

// RequiredByAPI are the keys that the API needs without the filter.
func RequiredByAPI() []string { return []string{UsesRedis, "postgres.url", "http.listen"} }

// ForRun stands for Required in Load, or for RequiredByAPI if processor.enabled is false.
const ForRun = "dedup run"

// Default is the configuration with every key at its default.
func Default() *Config {
	c := &Config{}
	for _, k := range c.keys() {
		if k.shape == setting.Scalar || k.defaultValue != "" {
			_ = k.set(k.parse(k.defaultValue, setting.Place{})) // a test checks that every default is valid
		}
	}
	return c
}

// Load reads the file at path ("" for none), applies environ (as from os.Environ) and
// validates the result. required names the keys that must be set and defaults to Required.
// The error is setting.Problems and contains no secrets.
func Load(path string, environ []string, required ...string) (*Config, []Warning, error) {
	if len(required) == 0 {
		required = Required()
	}
	l, warnings := read(path, environ, required)
	if len(l.problems) > 0 {
		return nil, warnings, l.problems.Sorted()
	}
	return l.config, warnings, nil
}

// read implements Load and returns the loader's state.
func read(path string, environ, required []string) (*loader, []Warning) {
	c := Default()
	c.Places = map[string]setting.Place{}
	l := &loader{config: c, keys: c.keys(), places: c.Places, written: map[string]setting.Written{}}
	if path != "" {
		l.fromFile(path)
	}
	warnings := l.fromEnvironment(environ)
	if slices.Contains(required, ForRun) {
		required = Required()
		if !c.Processor.Enabled {
			required = RequiredByAPI()
		}
	}
	// An unreadable file may well set the required keys, so do not report them.
	if !slices.ContainsFunc(l.problems, func(p setting.Problem) bool { return p.Path == "" }) {
		l.require(required, path)
	}
	if t := &c.Topics.Create; !c.IsSet("topics.create.raw_retention") { // outputs must outlast raw
		t.RawRetention = max(3*setting.Day, min(t.RawRetention, t.CleanRetention, t.DuplicatesRetention, t.DeadLetterRetention))
	}
	l.required = required
	l.check()
	return l, warnings
}

type loader struct {
	config   *Config
	keys     []key
	places   map[string]setting.Place   // source of each explicitly set key
	written  map[string]setting.Written // its effective value
	required []string                   // implies the services the command uses
	problems setting.Problems
}

func (l *loader) fromFile(path string) {
	f := readFile(path, l.keys)
	l.problems = append(l.problems, f.Problems...)
	l.config.Flows = f.flows
	l.config.DocumentTypes = f.types
	for i := range l.keys {
		if w, ok := f.values[l.keys[i].path]; ok {
			l.set(&l.keys[i], w)
		}
	}
}

// fromEnvironment applies the known variables. Unknown DEDUP_ variables are only warnings,
// because Kubernetes derives variables from service names. Warnings omit values.
func (l *loader) fromEnvironment(environ []string) []Warning {
	var warnings []Warning
	for _, variable := range environ {
		name, value, _ := strings.Cut(variable, "=")
		if !strings.HasPrefix(name, "DEDUP_") {
			continue
		}

		at := setting.Place{Name: name}
		i := slices.IndexFunc(l.keys, func(k key) bool { return k.env() == name })
		switch {
		case i >= 0:
			l.set(&l.keys[i], l.keys[i].parse(value, at))
		case name == "DEDUP_FLOWS":
			warnings = append(warnings, Warning{at, "ignored: flows can be set only in the file"})
		case name == "DEDUP_DOCUMENT_TYPES":
			warnings = append(warnings, Warning{at, "ignored: document_types can be set only in the file"})
		case !isNonSetting(name):
			warnings = append(warnings, Warning{at, "ignored: no setting has this name"})
		}
	}
	return warnings
}

// isNonSetting reports whether the variable belongs to the CLI or the test suite.
func isNonSetting(name string) bool {
	return strings.HasPrefix(name, "DEDUP_TEST_") ||
		slices.Contains([]string{"DEDUP_CONFIG", "DEDUP_ACTOR", "DEDUP_SERVER", "DEDUP_TOKEN_FILE", "DEDUP_OUTBOX_URL"}, name)
}

func (l *loader) set(k *key, w setting.Written) {
	l.places[k.path], l.written[k.path] = w.At, w
	err := k.set(w)
	if err == nil {
		return
	}
	p := setting.Problem{At: w.At, Path: k.path, Value: w.Quoted(), Why: err.Error()}
	if k.secret && p.Value != "" {
		p.Value = "***"
	}
	l.problems = append(l.problems, p)
}

func (l *loader) require(paths []string, file string) {
	for _, k := range l.keys {
		if !slices.Contains(paths, k.path) || l.isSet(k.path) {
			continue
		}
		at, written := l.places[k.path]
		if !written {
			at = setting.Place{Name: file}
		}
		if slices.ContainsFunc(l.problems, func(p setting.Problem) bool { return p.Path == k.path }) {
			continue // already reported as invalid
		}
		l.problems = append(l.problems, setting.Problem{
			At: at, Path: k.path, Why: "must be set, here or in " + k.env(), Missing: true,
		})
	}
}

func (l *loader) isSet(path string) bool {
	switch path {
	case "kafka.brokers":
		return len(l.config.Kafka.Brokers) > 0
	case "redis.addrs":
		return len(l.config.Redis.Addrs) > 0
	case "postgres.url":
		return !l.config.Postgres.URL.Empty()
	case "http.listen":
		return l.config.HTTP.Listen != ""
	default:
		return true // it has a default
	}
}

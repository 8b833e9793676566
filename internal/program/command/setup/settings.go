// Package setup turns the arguments of `dedup init` and `dedup try` into a configuration, and does
// the work of init. Its errors never quote an address, which may hold a password.
package setup

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"dedupledger/internal/config"
)

// Settings maps paths, such as kafka.brokers, to values in environment variable syntax.
type Settings map[string]string

// FromEnvironment returns the settings that the DEDUP_ variables give.
func FromEnvironment(lookup func(string) (string, bool)) Settings {
	s := Settings{}
	for _, k := range config.Keys() {
		if value, set := lookup(k.Env); set {
			s.put(k.Path, value)
		}
	}
	return s
}

// Set adds KEY=VALUE.
func (s Settings) Set(assignment string) error {
	path, value, found := strings.Cut(assignment, "=")
	if !found {
		return errors.New("write KEY=VALUE, as in kafka.tls.enabled=true")
	}
	if !slices.ContainsFunc(config.Keys(), func(k config.Key) bool { return k.Path == path }) {
		return fmt.Errorf("unknown setting %q; `dedup config show` lists them", path)
	}
	s.put(path, value)
	return nil
}

func (s Settings) put(path, value string) {
	if strings.HasSuffix(path, "_file") || strings.HasSuffix(path, ".dir") {
		value = absolute(value)
	}
	s[path] = value
}

// absolute lets the configuration work from any directory.
func absolute(path string) string {
	if abs, err := filepath.Abs(path); err == nil && path != "" {
		return abs
	}
	return path
}

// Environ returns the settings as variables for config.Load.
func (s Settings) Environ() []string {
	var environ []string
	for _, k := range config.Keys() {
		if value, set := s[k.Path]; set {
			environ = append(environ, k.Env+"="+value)
		}
	}
	return environ
}

// Write creates a file with the settings, entries of topics.ids and rules. Only its owner can read it.
// It never replaces a file.
func (s Settings) Write(path string, entries map[string]string, flows ...Rule) (err error) {
	text := []byte(config.Minimal(s.Environ()))
	if a := (Addition{IDs: entries, Rules: flows}); !a.Empty() {
		if text, err = a.apply(text); err != nil {
			return err
		}
	}
	return create(path, text)
}

func create(path string, text []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}

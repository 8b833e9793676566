package cli

import (
	"fmt"
	"io"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"

	"dedupledger/migrations"
)

// build is the result of `dedup version`.
type build struct {
	Version  string `json:"version"`
	Revision string `json:"revision,omitempty"` // commit the program was built from
	Modified bool   `json:"modified,omitempty"` // built with uncommitted changes
	Schema   int64  `json:"schema"`             // ledger schema version
	Go       string `json:"go"`
}

func newVersion(p *program) *cobra.Command {
	return &cobra.Command{
		Use:         "version",
		Short:       "print the program and schema versions",
		Example:     "  dedup version -o json",
		Annotations: map[string]string{heading: underAlso, opens: opensNone},
		Args:        arguments(cobra.NoArgs),
		RunE: func(*cobra.Command, []string) error {
			b := describeBuild(p.version, buildInfo())
			return p.print(b, func(w io.Writer) error {
				_, err := fmt.Fprintf(w, "dedup %s (%sschema %d, %s)\n", b.Version, b.commit(), b.Schema, b.Go)
				return err
			})
		},
	}
}

// commit is what the version does not already say about the source.
func (b build) commit() string {
	switch {
	case strings.HasSuffix(b.Version, unstamped):
		return "commit unknown: built without Git information, "
	case strings.Contains(b.Version, b.Revision):
		return ""
	case b.Modified:
		return b.Revision + " with changes, "
	}
	return b.Revision + ", "
}

// unstamped ends a version that the linker did not set, as after `go install`.
const unstamped = "-dev"

// withCommit completes an unstamped version from what the go command recorded.
func withCommit(version string, info *debug.BuildInfo) string {
	switch b := describeBuild(version, info); {
	case !strings.HasSuffix(version, unstamped):
		return version
	case b.Modified:
		return version + "-" + b.Revision + "-dirty"
	case b.Revision != "":
		return version + "-" + b.Revision
	case strings.HasPrefix(info.Main.Version, "v"): // go install MODULE@VERSION
		return info.Main.Version
	}
	return version
}

func buildInfo() *debug.BuildInfo {
	if info, ok := debug.ReadBuildInfo(); ok {
		return info
	}
	return &debug.BuildInfo{}
}

func describeBuild(version string, info *debug.BuildInfo) build {
	b := build{Version: version, Schema: migrations.Version(), Go: runtime.Version()}
	for _, s := range info.Settings {
		switch s.Key {
		case "vcs.revision":
			b.Revision = s.Value[:min(len(s.Value), 12)]
		case "vcs.modified":
			b.Modified = s.Value == "true"
		}
	}
	return b
}

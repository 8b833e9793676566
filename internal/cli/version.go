package cli

import (
	"fmt"
	"io"
	"runtime"
	"runtime/debug"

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
			b := thisBuild(p.version)
			return p.print(b, func(w io.Writer) error {
				revision := b.Revision
				if b.Modified {
					revision += " with changes"
				}
				if revision != "" {
					revision += ", "
				}
				_, err := fmt.Fprintf(w, "dedup %s (%sschema %d, %s)\n", b.Version, revision, b.Schema, b.Go)
				return err
			})
		},
	}
}

func thisBuild(version string) build {
	b := build{Version: version, Schema: migrations.Version(), Go: runtime.Version()}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return b
	}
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

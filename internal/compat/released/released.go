// Package released provides the source and the program of the last release to
// the compatibility check and the upgrade tests. The source is a fixture rather
// than read from Git, so both also work in a shallow clone or a source archive.
package released

import (
	"bytes"
	"context"
	_ "embed" // for source
	"fmt"
	"os/exec"
)

const (
	// Commit identifies the release.
	Commit = "63788fa"
	// Schema is the newest migration of the release.
	Schema = 19
)

// source is made by the command in docs/compatibility.md.
//
//go:embed testdata/63788fa.tar.gz
var source []byte

// Build unpacks the release's source into the empty directory dir and builds it.
// program is the absolute path of the executable to write.
func Build(ctx context.Context, dir, program string) error {
	unpack := exec.CommandContext(ctx, "tar", "-xzf", "-", "--no-same-owner")
	unpack.Stdin = bytes.NewReader(source)
	// With -trimpath the build cache is reused although dir changes.
	build := exec.CommandContext(ctx, "go", "build", "-buildvcs=false", "-trimpath", "-ldflags=-s -w", "-o", program, "./cmd/dedup") //nolint:gosec // the caller chooses only the output path
	for _, cmd := range []*exec.Cmd{unpack, build} {
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("building release %s: %s: %w\n%s", Commit, cmd, err, out)
		}
	}
	return nil
}

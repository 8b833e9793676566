package msgkey

import (
	"fmt"
	"math/bits"
	"slices"
	"strings"
)

const (
	maxIgnored = 64  // the bits of a pathSet
	anyName    = "*" // in a path: any member, index or element
)

// Ignoring returns a mode that leaves out what the paths name: JSON pointers such as
// /sentAt, or XML paths such as /Order/Head/@created. * stands for any name or index. The
// paths replace earlier ones. The error is an *OptionError.
func (m Mode) Ignoring(paths []string) (Mode, error) {
	m.ignored = nil
	if len(paths) == 0 {
		return m.named(), nil
	}
	if m.name != HashBody && m.name != HashJCS && m.name != HashC14N {
		return Mode{}, &OptionError{"HashIgnore", paths[0], "only the hash modes body, jcs and c14n can leave out paths"}
	}
	paths = slices.Compact(slices.Sorted(slices.Values(paths)))
	for i, path := range paths {
		p, why := parsePointer(path)
		switch {
		case !strings.HasPrefix(path, "/"):
			why = "write a JSON pointer or XML path from the root, as /sentAt or /Order/Head/@created"
		case why != "":
		case i == maxIgnored:
			why = fmt.Sprintf("write at most %d paths", maxIgnored)
		case slices.Contains(p, ""):
			why = "has an empty name; write every step, or * for any"
		case !slices.ContainsFunc(p, func(name string) bool { return name != anyName }):
			why = "would leave out everything; name a member or element"
		}
		if why != "" {
			return Mode{}, &OptionError{"HashIgnore", path, why}
		}
		m.ignored = append(m.ignored, p)
	}
	return m.named(), nil
}

// ignored holds the paths that a form leaves out.
type ignored []pointer

// pathSet has a bit for each path that leads through a place.
type pathSet uint64

func (g ignored) all() pathSet { return 1<<len(g) - 1 }

// step follows the paths of a parent to its child. depth is 0 for the first name of a
// path, and wild lets * match. skip reports that a path ends at the child.
func (g ignored) step(parent pathSet, depth int, name []byte, wild bool) (child pathSet, skip bool) {
	for ; parent != 0; parent &= parent - 1 {
		i := bits.TrailingZeros64(uint64(parent))
		switch p := g[i]; {
		case p[depth] != string(name) && (!wild || p[depth] != anyName):
		case len(p) == depth+1:
			skip = true
		default:
			child |= 1 << i
		}
	}
	return child, skip
}

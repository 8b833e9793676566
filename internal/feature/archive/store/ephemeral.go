package store

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Ephemeral names the storage under the directory if it is known to vanish with a restart,
// container or pod. It returns "" otherwise, and on systems other than Linux.
func (d *Dir) Ephemeral() string {
	dir, err := filepath.Abs(d.root)
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}
	if err != nil { // every other method reports it
		return ""
	}
	mounts, _ := os.ReadFile("/proc/self/mountinfo")
	return mountOf(string(mounts), dir).ephemeral(inContainer())
}

func inContainer() bool {
	return os.Getenv("KUBERNETES_SERVICE_HOST") != "" || slices.ContainsFunc([]string{"/.dockerenv", "/run/.containerenv"}, func(marker string) bool {
		_, err := os.Stat(marker)
		return err == nil
	})
}

// mount is a line of /proc/self/mountinfo.
type mount struct{ root, point, fileSystem string }

// mountOf returns the deepest mount that contains dir; of two at one point, the later.
func mountOf(mountinfo, dir string) (found mount) {
	unescape := strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)
	for line := range strings.Lines(mountinfo) {
		head, tail, _ := strings.Cut(line, " - ")
		fields := strings.Split(head, " ")
		if len(fields) < 5 {
			continue
		}
		m := mount{root: fields[3], point: unescape.Replace(fields[4])}
		m.fileSystem, _, _ = strings.Cut(tail, " ")
		if len(m.point) >= len(found.point) && (m.point == "/" || strings.HasPrefix(dir+"/", m.point+"/")) {
			found = m
		}
	}
	return found
}

func (m mount) ephemeral(container bool) string {
	switch {
	case m.fileSystem == "tmpfs", m.fileSystem == "ramfs":
		return "a RAM disk"
	case strings.Contains(m.root, "/kubernetes.io~empty-dir/"):
		return "an emptyDir volume"
	case m.point == "/" && (container || strings.Contains(m.fileSystem, "overlay")):
		return "the container's own file system"
	}
	return ""
}

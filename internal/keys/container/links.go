package container

import (
	"maps"
	"path"
	"slices"
	"strings"

	"dedupledger/internal/core/msgkey"
)

const (
	maxLinkHops   = 8
	maxLinkedPath = 1024 // bytes; it bounds the work for one link
)

// archived is a file or a symbolic link in a ZIP or tar.
type archived struct {
	name    string
	content []byte
	target  string // of a link, from the archive's root
}

// archiveFiles collects the entries of one archive. A link stands for what its target is in that
// archive, so no name is ever used as a path on this machine.
type archiveFiles struct {
	all    []archived
	byName map[string]archived // the last of each clean name
	sorted []string            // those names, once a link to a folder needs them
}

func (a *archiveFiles) add(entry archived) {
	if a.byName == nil {
		a.byName = map[string]archived{}
	}
	a.all = append(a.all, entry)
	a.byName[path.Clean(entry.name)] = entry
}

func (a *archiveFiles) addSymlink(name, target string) {
	if !path.IsAbs(target) {
		target = path.Join(path.Dir(name), target)
	}
	a.add(archived{name: name, target: path.Clean(target)})
}

// resolve replaces the symbolic links in a clean name. It returns "" for a circle.
func (a *archiveFiles) resolve(name string) string {
	for hops := 0; hops <= maxLinkHops && len(name) <= maxLinkedPath; hops++ {
		link := name
		for link != "" && a.byName[link].target == "" {
			link = link[:max(strings.LastIndexByte(link, '/'), 0)]
		}
		if link == "" {
			return name
		}
		name = a.byName[link].target + name[len(link):]
	}
	return ""
}

// under returns the names in a folder and its subfolders.
func (a *archiveFiles) under(folder string) []string {
	if a.sorted == nil {
		a.sorted = slices.Sorted(maps.Keys(a.byName))
	}
	from, _ := slices.BinarySearch(a.sorted, folder+"/")
	to, _ := slices.BinarySearch(a.sorted, folder+"0") // the character after the slash
	return a.sorted[from:to]
}

// followsLinks reports whether the key version reads links, and notes that the record has one.
func (w *walker) followsLinks() bool {
	w.HasLinks = true
	return w.budget.version >= msgkey.Version9
}

// addHardLink adds a copy of an earlier entry, as it was at that point of the tar.
func (w *walker) addHardLink(files *archiveFiles, name, target string) msgkey.Code {
	entry, known := files.byName[path.Clean(target)]
	if !known {
		return msgkey.TarBroken
	}
	entry.name = name
	files.add(entry)
	return w.budget.copied(entry.content)
}

// followSymlink returns copies of the files that a link stands for. One that leads out of the
// archive, or to a folder around itself, stands for none.
func (w *walker) followSymlink(files *archiveFiles, link archived) (copies []archived, code msgkey.Code) {
	target := files.resolve(link.target)
	if target == "" || strings.HasPrefix(path.Clean(link.name), target+"/") {
		return nil, ""
	}

	inside := files.under(target)
	w.filesLeft -= len(inside)
	if w.filesLeft < 0 {
		return nil, msgkey.ContainerTooManyFiles
	}
	for _, name := range append([]string{target}, inside...) {
		content := files.byName[files.resolve(name)].content
		if code := w.budget.copied(content); code != "" {
			return nil, code
		}
		copies = append(copies, archived{name: link.name + name[len(target):], content: content})
	}
	return copies, ""
}

// copied counts a link like the file that it stands for, because the parts of a split get its bytes.
func (b *budget) copied(content []byte) msgkey.Code {
	if len(content) > b.unpacked {
		return msgkey.ContainerTooLarge
	}
	b.unpacked -= len(content)
	return ""
}

package container

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
)

// pairing finds the part that a file travels with.
type pairing interface {
	add(d labeled)
	// namedAfter goes by the file's name.
	namedAfter(file *member) (part int, ok bool)
	// onlyNeighbor goes by its place.
	onlyNeighbor(file *member) (part int, ok bool)
}

// labeled is the document of a part, with all that a file can be named after.
type labeled struct {
	part   int
	member *member
	stems  []string // of its file and its second form
	number string
}

// refusedPart stands for a part that goes to dead-letter. It counts as a document of its folder, but takes no file.
const refusedPart = -1

// These limits bound the work for one member.
const (
	maxFolders   = 16 // inside each other; deeper ones count as the last of these
	maxNameWords = 2 * maxWords
)

// folder is a folder of a package, or an inner package such as a ZIP or a forwarded mail.
type folder struct {
	parent     *folder
	depth      int
	subfolders map[string]*folder
	direct     choice // the documents that lie directly in it
	documents  choice // including those of all that it holds
}

func (f *folder) newChild() *folder {
	if f.depth == maxFolders {
		return f
	}
	return &folder{parent: f, depth: f.depth + 1}
}

func (f *folder) subfolder(name string) *folder {
	if f.subfolders == nil {
		f.subfolders = map[string]*folder{}
	}
	if f.subfolders[name] == nil {
		f.subfolders[name] = f.newChild()
	}
	return f.subfolders[name]
}

// byFolder has the documents with one label, for each folder that holds any.
type byFolder map[*folder]held

// held are the documents that lie directly in a folder, and those further down.
type held struct{ direct, below choice }

// folderPairing has the rules from key version 8. README.md explains them.
type folderPairing struct {
	root           folder
	packages       map[*member]*folder
	stems, numbers labelTree[byFolder]
}

func newFolderPairing() *folderPairing { return &folderPairing{packages: map[*member]*folder{}} }

// folderOf returns the folder in which a member lies.
func (p *folderPairing) folderOf(m *member) *folder {
	f := p.contentOf(m.parent)
	for _, name := range folderNames(strings.TrimPrefix(m.path, m.parent.path)) {
		f = f.subfolder(name)
	}
	return f
}

// contentOf returns the folder that a package is.
func (p *folderPairing) contentOf(pack *member) *folder {
	if pack.parent == nil {
		return &p.root
	}
	if p.packages[pack] == nil {
		p.packages[pack] = p.folderOf(pack).newChild()
	}
	return p.packages[pack]
}

// homeOf returns the innermost folder around a file that holds a document.
func (p *folderPairing) homeOf(file *member) *folder {
	f := p.folderOf(file)
	for !f.documents.found && f.parent != nil {
		f = f.parent
	}
	return f
}

// neighborsOf returns the documents that lie directly beside a file, or else all of its home.
func (p *folderPairing) neighborsOf(file *member) choice {
	if beside := p.folderOf(file).direct; beside.found {
		return beside
	}
	return p.homeOf(file).documents
}

func (p *folderPairing) add(d labeled) {
	own := p.folderOf(d.member)
	one := choice{part: d.part, found: true}
	own.direct = own.direct.or(one)
	for f := own; f != nil; f = f.parent {
		f.documents = f.documents.or(one)
	}

	for _, stem := range d.stems {
		p.stems.at(stem).add(own, one)
	}
	p.numbers.at(d.number).add(own, one)
}

// add notes a document in its own folder and in all around it. It does nothing for nil.
func (b *byFolder) add(own *folder, document choice) {
	if b == nil {
		return
	}
	if *b == nil {
		*b = byFolder{}
	}

	for f := own; f != nil; f = f.parent {
		h := (*b)[f]
		if f == own {
			h.direct = h.direct.or(document)
		} else {
			h.below = h.below.or(document)
		}
		(*b)[f] = h
	}
}

// nearest returns the documents of the innermost folder, from home outwards, that has any.
func (b byFolder) nearest(home *folder) match {
	for f := home; f != nil; f = f.parent {
		switch h := b[f]; {
		case h.direct.found:
			return match{choice: h.direct, depth: f.depth, isDirect: true}
		case h.below.found:
			return match{choice: h.below, depth: f.depth}
		}
	}
	return match{}
}

// match is a label in a file's name, and the documents that have it.
type match struct {
	choice
	depth       int  // of the innermost folder that holds both them and the file
	isEqualStem bool // their file names equal the file's, without the extensions
	words       int
	isDirect    bool // they lie directly in that folder
}

// or returns the better match, or a tie.
func (m match) or(other match) match {
	order := cmp.Or(
		compareBool(m.found, other.found),
		cmp.Compare(m.depth, other.depth),
		compareBool(m.isEqualStem, other.isEqualStem),
		cmp.Compare(m.words, other.words),
		compareBool(m.isDirect, other.isDirect),
	)

	switch {
	case order < 0:
		return other
	case order == 0:
		m.choice = m.choice.or(other.choice)
	}
	return m
}

func compareBool(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

func (p *folderPairing) namedAfter(file *member) (part int, ok bool) {
	home := p.homeOf(file)
	neighbors := p.neighborsOf(file)
	stem := wordsOf(stemOf(file.name()))
	words := wordsOf(file.name())
	words = words[:min(len(words), maxNameWords)]

	var best match
	for _, labels := range []*labelTree[byFolder]{&p.stems, &p.numbers} {
		for label, documents := range labels.within(words) {
			next := documents.nearest(home)
			next.words = len(label)
			next.isEqualStem = labels == &p.stems && slices.Equal(label, stem)

			leavesNeighbor := !neighbors.tie && next.choice != neighbors
			if leavesNeighbor && isCommon(label, next.isEqualStem) {
				continue
			}
			best = best.or(next)
		}
	}
	return best.only()
}

// isCommon reports whether a name can contain a label by chance, such as "invoice", or the 12 of a date.
func isCommon(label []string, isEqualStem bool) bool {
	text := strings.Join(label, "")
	if !strings.ContainsFunc(text, unicode.IsDigit) {
		return true
	}
	isSmallNumber := len(text) <= 2 && !strings.ContainsFunc(text, unicode.IsLetter)
	return isSmallNumber && !isEqualStem
}

func (p *folderPairing) onlyNeighbor(file *member) (part int, ok bool) {
	return p.neighborsOf(file).only()
}

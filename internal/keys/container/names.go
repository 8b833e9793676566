package container

import (
	"path"
	"slices"
	"strings"
	"unicode"
)

// maxWords bounds a label, and so the work for each word of a file's name.
const maxWords = 24

// nameIndex finds the document that a file is named after. It is a tree of words, so the number of
// documents does not slow a search.
type nameIndex struct {
	next     map[string]*nameIndex
	anywhere choice // among the documents whose label ends here
	byFolder map[string]choice
}

// choice is none, one or several of a batch's parts.
type choice struct {
	part       int
	found, tie bool
}

func (c choice) or(other choice) choice {
	if !c.found {
		return other
	}
	c.tie = c.tie || other.tie || other.found && other.part != c.part
	return c
}

// add notes a label of a part: its number, or its file name without the extension.
func (x *nameIndex) add(label, folder string, part int) {
	words := wordsOf(label)
	if len(words) == 0 || len(words) > maxWords {
		return
	}

	node := x
	for _, word := range words {
		if node.next == nil {
			node.next = map[string]*nameIndex{}
		}
		if node.next[word] == nil {
			node.next[word] = &nameIndex{}
		}
		node = node.next[word]
	}

	if node.byFolder == nil {
		node.byFolder = map[string]choice{}
	}
	one := choice{part: part, found: true}
	node.anywhere = node.anywhere.or(one)
	node.byFolder[folder] = node.byFolder[folder].or(one)
}

// find returns the one part whose label a name contains as whole words. A part in the same folder wins.
func (x *nameIndex) find(name, folder string) (part int, ok bool) {
	var near, anywhere choice
	words := wordsOf(name)
	for start := range words {
		node := x
		for _, word := range words[start:] {
			if node = node.next[word]; node == nil {
				break
			}
			near = near.or(node.byFolder[folder])
			anywhere = anywhere.or(node.anywhere)
		}
	}

	if near.found {
		return near.part, !near.tie
	}
	return anywhere.part, anywhere.found && !anywhere.tie
}

// wordsOf ignores case and separators, because a file's name cannot have the slashes of FV/1/2026.
func wordsOf(text string) []string {
	return strings.FieldsFunc(strings.ToLower(text), func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsDigit(c) })
}

// stemOf drops a name's extension, and those of wrappers after it, as in T-1.xml.p7m.
func stemOf(name string) string {
	for {
		extension := path.Ext(name)
		name = strings.TrimSuffix(name, extension)
		if !slices.Contains([]string{".gz", ".p7m"}, strings.ToLower(extension)) {
			return name
		}
	}
}

// splitPath returns a member's folder and its name. Windows programs write backslashes.
func splitPath(full string) (folder, name string) {
	return path.Split(strings.ReplaceAll(full, `\`, "/"))
}

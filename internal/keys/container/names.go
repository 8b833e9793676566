package container

import (
	"iter"
	"path"
	"slices"
	"strings"
	"unicode"
)

// maxWords bounds a label, and so the work for each word of a file's name.
const maxWords = 24

// labelTree keeps a T for each label, which is a document's number or its file name without the
// extension. It is a tree of words, so the number of documents does not slow a search.
type labelTree[T any] struct {
	next  map[string]*labelTree[T]
	value *T // nil if no label ends here
}

// at returns the value of a label, which it adds if necessary. It returns nil if the label is empty or too long.
func (x *labelTree[T]) at(label string) *T {
	words := wordsOf(label)
	if len(words) == 0 || len(words) > maxWords {
		return nil
	}

	node := x
	for _, word := range words {
		if node.next == nil {
			node.next = map[string]*labelTree[T]{}
		}
		if node.next[word] == nil {
			node.next[word] = &labelTree[T]{}
		}
		node = node.next[word]
	}

	if node.value == nil {
		node.value = new(T)
	}
	return node.value
}

// within yields the words and the value of each label that the words of a name contain.
func (x *labelTree[T]) within(words []string) iter.Seq2[[]string, *T] {
	return func(yield func([]string, *T) bool) {
		for start := range words {
			node := x
			for end := start; end < len(words); end++ {
				if node = node.next[words[end]]; node == nil {
					break
				}
				if node.value != nil && !yield(words[start:end+1], node.value) {
					return
				}
			}
		}
	}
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

// only returns the part if there is exactly one, and it can take files.
func (c choice) only() (part int, ok bool) { return c.part, c.found && !c.tie && c.part != refusedPart }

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

// folderNames returns the folders of a path, without ".", ".." and a Windows drive.
func folderNames(full string) (names []string) {
	folders, _ := splitPath(full)
	for name := range strings.SplitSeq(folders, "/") {
		name = strings.TrimRight(name, ".")
		if name != "" && !strings.HasSuffix(name, ":") {
			names = append(names, name)
		}
	}
	return names
}

package container

import (
	"slices"
	"strings"

	"dedupledger/internal/core/msgkey"
)

// Place says where a file lies in a record.
type Place struct {
	// Wrappers are around the file, from the outside in. Each is one of WrapperNames.
	Wrappers []string
	// Path has the names of the members that lead to it, as in "march.zip/out/T-1.xml". It is empty if none has a name.
	Path string
}

// WrapperNames lists the values of Place.Wrappers.
func WrapperNames() []string {
	return []string{"apphdr", "gzip", "mime", "p7m", "pdf", "sbdh", "soap", "tar", "zip"}
}

// singleName names a value that has an opener.
func singleName(value []byte) string {
	switch {
	case hasPrefix(value, gzipStart):
		return "gzip"
	case IsPDF(value):
		return "pdf"
	}
	return "p7m"
}

// inside returns the place of what a wrapper holds. The levels of one MIME message count once.
func (p Place) inside(wrapper string) Place {
	wrapper = strings.ToLower(wrapper)
	if n := len(p.Wrappers); n == 0 || wrapper != "mime" || p.Wrappers[n-1] != wrapper {
		p.Wrappers = append(slices.Clip(p.Wrappers), wrapper)
	}
	return p
}

// maxName bounds a member's name, because the paths of all files inside that member repeat it.
const maxName = 512

// member returns the place of a file in the package at p. name may be empty.
func (p Place) member(name string) Place {
	if len(name) > maxName {
		name = strings.ToValidUTF8(name[len(name)-maxName:], "")
	}
	if p.Path != "" && name != "" {
		p.Path += "/"
	}
	p.Path += name
	return p
}

// Place returns that of the content which OpenOuter has reached.
func (o *Outer) Place() Place {
	if o.enclosed == nil {
		return Place{Wrappers: o.first.wrappers}
	}

	envelope := "mime"
	if msgkey.Sniff(o.m.Value) == msgkey.FormatXML {
		envelope = "sbdh"
	}
	return Place{Wrappers: slices.Concat(o.first.wrappers, []string{envelope}, o.second.wrappers)}
}

// Main returns the item that stands for the record: its only document, or else its only file beside
// a mail's text. It returns nil if there are several.
func (c *Contents) Main() *Item {
	for _, kind := range [...]Kind{Document, Attachment, MailText} {
		switch c.count(kind) {
		case 0:
		case 1:
			return &c.Items[c.index(kind)]
		default:
			return nil
		}
	}
	return nil
}

// position is where the walker stands.
type position struct {
	here   Place   // of the file that it reads
	next   Place   // of what that file holds
	member *member // that is or holds that file
}

// enter gives an item its place and moves there. It returns the position before.
func (p *position) enter(it *Item) position {
	outside := *p
	it.Place = p.next
	if it.member == nil { // otherwise only its own signature or envelope was opened
		it.Place = p.next.member(it.Name)
		it.member = &member{file: it.Content, path: it.Path, named: it.Name != "", parent: p.member}
		if p.member != nil {
			p.member.children = append(p.member.children, it.member)
		}
	}
	p.here = it.Place
	p.member = it.member
	return outside
}

// descend notes which wrapper the current file is.
func (p *position) descend(wrapper string) { p.next = p.here.inside(wrapper) }

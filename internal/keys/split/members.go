package split

import "cmp"

// Member is a file in a package, such as a ZIP.
type Member struct {
	Name    string // in the ZIP of a part with attachments
	Content []byte // a document or a batch
	Whole   []byte // the part for a single document: Content in its PDF, signature or SBDH
}

// Join makes one batch of the documents in all members. read finds those of one.
func Join(members []Member, read func([]byte) *Batch) *Batch {
	b := &Batch{joined: members}
	for _, member := range members {
		if b.tooMany() {
			break
		}

		inner := read(member.Content)
		if inner.Messages == 0 {
			inner.documents = []part{wholePart(member.Content)}
		}
		if len(inner.parts) < 2 && inner.Refused() == "" {
			inner.parts = []part{wholePart(member.Whole)}
			inner.parts[0].source.content = member.Content
			inner.cut = nil
		}
		b.add(inner)
	}
	return b
}

// Member says from which of the members of Join a part comes.
func (b *Batch) Member(i int) int { return b.parts[i].member }

// Content returns a part of Join without its wrappers and attachments.
func (b *Batch) Content(i int) []byte {
	if content := b.parts[i].source.content; content != nil {
		return content
	}
	return b.build(&b.parts[i])
}

func wholePart(text []byte) part {
	return part{source: &Batch{text: text}, interchange: &envelope{}, group: &envelope{}, end: len(text)}
}

func (b *Batch) add(member *Batch) {
	adopt := func(p part) part {
		p.member = len(b.members)
		p.source = cmp.Or(p.source, member)
		return p
	}

	for _, c := range member.cut {
		b.cut = append(b.cut, cutInterchange{adopt(c.whole), len(b.parts) + c.from, len(b.parts) + c.to})
	}
	for _, p := range member.parts {
		b.parts = append(b.parts, adopt(p))
	}
	for _, p := range member.documents {
		b.documents = append(b.documents, adopt(p))
	}

	b.members = append(b.members, member.text)
	b.Messages += max(member.Messages, 1)
	b.Fault = cmp.Or(b.Fault, member.Fault)
}

package container

// namePairing has the rules of key version 7: a file goes with the one document whose label its name
// contains. A document in the same folder wins.
type namePairing struct{ labels labelTree[namesakes] }

// namesakes are the documents with one label.
type namesakes struct {
	anywhere choice
	byFolder map[string]choice
}

func (p *namePairing) add(d labeled) {
	folder, _ := splitPath(d.member.path)
	one := choice{part: d.part, found: true}

	for _, label := range append([]string{d.number}, d.stems...) {
		documents := p.labels.at(label)
		if documents == nil {
			continue
		}
		if documents.byFolder == nil {
			documents.byFolder = map[string]choice{}
		}
		documents.anywhere = documents.anywhere.or(one)
		documents.byFolder[folder] = documents.byFolder[folder].or(one)
	}
}

func (p *namePairing) namedAfter(file *member) (part int, ok bool) {
	folder, _ := splitPath(file.path)
	var near, anywhere choice
	for _, documents := range p.labels.within(wordsOf(file.name())) {
		near = near.or(documents.byFolder[folder])
		anywhere = anywhere.or(documents.anywhere)
	}

	if near.found {
		return near.only()
	}
	return anywhere.only()
}

func (*namePairing) onlyNeighbor(*member) (part int, ok bool) { return 0, false }

// mixedPairing gives some parts the files that key version 7 gave them, and follows today's rules for the others.
type mixedPairing struct {
	old, today pairing
	keepsOld   func(part int) bool
}

func (p mixedPairing) add(d labeled) {
	p.old.add(d)
	p.today.add(d)
}

func (p mixedPairing) namedAfter(file *member) (part int, ok bool) {
	oldPart, wasPaired := p.old.namedAfter(file)
	if wasPaired && p.keepsOld(oldPart) {
		return oldPart, true
	}

	part, ok = p.today.namedAfter(file)
	if ok && p.keepsOld(part) {
		return oldPart, wasPaired
	}
	return part, ok
}

func (p mixedPairing) onlyNeighbor(file *member) (part int, ok bool) {
	part, ok = p.today.onlyNeighbor(file)
	return part, ok && !p.keepsOld(part)
}

// WithPairsOfVersion7 returns a copy whose Cut gives the chosen parts the files that key version 7 gave them.
func (r Reader) WithPairsOfVersion7(chosen func(part int) bool) Reader {
	r.keepsOldPairs = chosen
	return r
}

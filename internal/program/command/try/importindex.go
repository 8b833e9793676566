package try

import (
	"iter"
	"maps"
	"slices"

	"dedupledger/internal/feature/memledger"
	"dedupledger/internal/program/command/files"
	"dedupledger/ledger"
)

// fileIndex finds the earlier documents that may share a key with another, in about 50 bytes each.
type fileIndex struct {
	places []place
	links  []link
	last   map[uint32]int32 // by a key's short digest: its newest link, from 1
}

// place says where a document can be read again.
type place struct {
	sum                    uint64
	file, nth, parts, size int32 // nth is its part, or without parts its line
}

type link struct{ place, previous int32 }

//nolint:gosec // a digest may lose bits, and the counts are far below 2^31
func (x *fileIndex) add(p *piece, r *ledger.Registration) {
	for _, k := range r.Keys {
		digest := uint32(k.Digest())
		x.links = append(x.links, link{int32(len(x.places)), x.last[digest]})
		x.last[digest] = int32(len(x.links))
	}
	x.places = append(x.places, place{memledger.Short(&r.PayloadSHA256), int32(p.file), int32(p.Line + p.Part), int32(p.Parts), int32(len(p.Value))})
}

// find returns the places in the order of reading.
func (x *fileIndex) find(regs ...ledger.Registration) (places []place) {
	found := map[int32]bool{}
	for i := range regs {
		for _, k := range regs[i].Keys {
			for n := x.last[uint32(k.Digest())]; n > 0 && !found[n]; n = x.links[n-1].previous { //nolint:gosec // as in add
				found[n] = true
			}
		}
	}
	for _, n := range slices.Sorted(maps.Keys(found)) {
		places = append(places, x.places[x.links[n-1].place])
	}
	return slices.Compact(places)
}

// lastFile returns the newest file with a key, as an index in the listing.
func (x *fileIndex) lastFile(k ledger.Key) (file int, found bool) {
	n := x.last[uint32(k.Digest())] //nolint:gosec // as in add
	if n == 0 {
		return 0, false
	}
	return int(x.places[x.links[n-1].place].file), true
}

func (at place) document(l *files.Listing) *Document {
	source := files.Source{File: l.Paths[at.file], Line: int(at.nth)}
	if at.parts > 0 {
		source.Line, source.Part, source.Parts = 0, int(at.nth), int(at.parts)
	}
	return &Document{Source: source, size: int(at.size), sum: at.sum}
}

// piecesAt reads sorted places again, and each of their files once.
func (o *FileOptions) piecesAt(places []place) iter.Seq[piece] {
	return func(yield func(piece) bool) {
		wanted := map[int32][]int{}
		for _, at := range places {
			wanted[at.file] = append(wanted[at.file], int(at.nth))
		}
		for _, file := range slices.Sorted(maps.Keys(wanted)) {
			for p := range o.pieces(o.Listing.Paths[file]) {
				p.file = int(file)
				if _, found := slices.BinarySearch(wanted[file], p.Line+p.Part); found && !yield(p) {
					return
				}
			}
		}
	}
}

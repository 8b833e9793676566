package cold

import "sync"

// chunkKey identifies a key within a chunk.
type chunkKey struct {
	scope int32
	key   string
}

// scratch is memory that a chunk needs only until its statement has ended.
type scratch struct {
	heads map[chunkKey]int32
	lines []byte
}

var scratches sync.Pool

func newScratch() *scratch {
	if s, ok := scratches.Get().(*scratch); ok {
		return s
	}
	return &scratch{heads: map[chunkKey]int32{}}
}

// release passes the scratch memory on. The chunk's params must not be sent again.
func (k *chunk) release() {
	clear(k.scratch.heads)
	scratches.Put(k.scratch)
	k.scratch = nil
}

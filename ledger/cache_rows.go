package ledger

import (
	"container/list"
	"slices"
	"time"
)

type scopedKey struct{ scope, key string }

// bufferedRow holds one row's pending duplicates.
type bufferedRow struct {
	entry   CacheEntry
	high    int64 // highest known duplicate ordinal
	lines   []DuplicateLine
	pending int           // lines without an answer, those in flight too
	shared  bool          // some of them are in the shared lane
	tick    int64         // of the last use
	link    *list.Element // in unsent or idle; nil while all its lines are in flight
}

// count returns the number of duplicates that f's row is known to have.
func (r *DuplicateBuffer) count(f *CacheEntry) int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.find(f).count(f)
}

// highest returns the most duplicates that any buffered row of keys is known to have.
func (r *DuplicateBuffer) highest(keys []Key) (n int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.each(keys, func(k *bufferedRow) bool {
		n = max(n, k.high)
		return true
	})
	return n
}

func (k *bufferedRow) count(f *CacheEntry) int64 {
	if k == nil {
		return f.RetryCount
	}
	return max(f.RetryCount, k.high)
}

// sum returns the total that a count-only line can be added to, or nil.
func (k *bufferedRow) sum(line *DuplicateLine) *DuplicateLine {
	if k == nil || line.Attempt != "" {
		return nil
	}
	for i := range k.lines {
		if l := &k.lines[i]; l.Attempt == "" && l.TenantFlow == line.TenantFlow && l.At.Truncate(time.Hour).Equal(line.At.Truncate(time.Hour)) {
			return l
		}
	}
	return nil
}

func (r *DuplicateBuffer) find(f *CacheEntry) *bufferedRow {
	for _, k := range r.rows[scopedKey{f.Scope, f.Key}] {
		if k.entry.FirstSeenAt.Equal(f.FirstSeenAt) {
			return k
		}
	}
	return nil
}

// move unlinks k and appends it to the list to, unless that is nil.
func (r *DuplicateBuffer) move(k *bufferedRow, to *list.List) {
	if k.link != nil {
		r.unsent.Remove(k.link) // no-op if k is in the other list
		r.idle.Remove(k.link)
	}
	if k.link = nil; to != nil {
		k.link = to.PushBack(k)
	}
}

func oldest(l *list.List) *bufferedRow {
	if l.Len() == 0 {
		return nil
	}
	k, _ := l.Front().Value.(*bufferedRow)
	return k
}

// keep adds a row. It evicts an old idle row to spread the cleanup cost, or any idle row
// at the size limit.
func (r *DuplicateBuffer) keep(f *CacheEntry) *bufferedRow {
	if r.rowCount >= 2*r.cfg.Lines {
		r.forget(r.tick+1, 1)
	}
	r.forget(r.tick-2, 1)
	k := &bufferedRow{entry: *f}
	at := scopedKey{f.Scope, f.Key}
	r.rows[at] = append(r.rows[at], k)
	r.rowCount++
	return k
}

// forget evicts up to most idle rows last used before a tick. Their counts have reached Redis by then.
func (r *DuplicateBuffer) forget(before int64, most int) {
	for k := oldest(&r.idle); k != nil && k.tick < before && most > 0; k, most = oldest(&r.idle), most-1 {
		r.move(k, nil)
		r.rowCount--
		at := scopedKey{k.entry.Scope, k.entry.Key}
		if r.rows[at] = slices.DeleteFunc(r.rows[at], func(o *bufferedRow) bool { return o == k }); len(r.rows[at]) == 0 {
			delete(r.rows, at)
		}
	}
}

package ledger

// CacheEntriesOf returns the final state of each key and alias in a committed batch.
// results is parallel to registrations. It is pure.
//
// A row created in the batch stays Inserted even if duplicates follow, because mismatch
// detection compares with the state before the batch.
func CacheEntriesOf(registrations []Registration, results []Result) []CacheEntry {
	keys := 0
	for i := range registrations {
		keys += len(registrations[i].Keys)
	}
	entries, at := make([]CacheEntry, 0, keys), make(map[[2]string]int, keys)
	take := func(f CacheEntry) {
		id := [2]string{f.Scope, f.Key}
		j, known := at[id]
		if !known {
			at[id] = len(entries)
			entries = append(entries, f)
			return
		}
		if sameRow(&entries[j], &f) {
			f.Inserted = f.Inserted || entries[j].Inserted
			f.Succeeds = f.Succeeds || entries[j].Succeeds
			f.RetryCount = max(f.RetryCount, entries[j].RetryCount)
		}
		entries[j] = f
	}
	for i := range min(len(registrations), len(results)) {
		if len(registrations[i].Keys) == 0 || results[i].Refused != "" || results[i].Entry.Key == "" {
			continue // the record has no row
		}
		f := cacheEntryOf(&results[i])
		f.Both, f.RecordClock = registrations[i].Both, registrations[i].RecordClock
		if registrations[i].Attempt != "" {
			f.Inserted = false // the row taken over may be cached; that is no mismatch
		}
		take(f)
		for _, alias := range aliasesMet(&registrations[i], &results[i]) {
			f.Key = alias.Key
			take(f)
		}
	}
	return entries
}

// aliasesMet returns the other keys known to share the row: the owner's aliases, or the
// key a duplicate matched.
func aliasesMet(r *Registration, res *Result) []Key {
	if res.Entry.Origin == r.Origin {
		return r.MatchingKeys()[1:] // another record may have the key of an enclosed PDF
	}
	if res.Matched != "" && res.Matched != res.Entry.Key {
		return []Key{{Key: res.Matched}}
	}
	return nil
}

func cacheEntryOf(r *Result) CacheEntry {
	return CacheEntry{
		Scope: r.Entry.Scope, Key: r.Entry.Key,
		Origin:        r.Entry.Origin,
		PayloadSHA256: r.Entry.PayloadSHA256,
		HashMode:      r.Entry.HashMode,
		FirstSeenAt:   r.Entry.FirstSeenAt,
		ExpiresAt:     r.Entry.ExpiresAt,
		RetryCount:    max(r.Entry.RetryCount, r.DuplicateNumber),
		Inserted:      r.Inserted && !r.Orphan, // a cached orphan is no mismatch
		Succeeds:      r.Succeeds,
	}
}

func sameRow(a, b *CacheEntry) bool {
	return a.Origin == b.Origin && a.FirstSeenAt.Equal(b.FirstSeenAt)
}

package main

import (
	"maps"
	"slices"
)

// The rules of docs/auditor/archive-and-erase.md.

// oldRow is a ledger row in a month past months.keep.
type oldRow struct {
	tenant, key string
	online      bool
	saved       bool // the backup has it
	archived    bool
	unsure      bool // a failed command may have archived it
	erased      bool
}

// custody is what the ledger and the archive must keep.
type custody struct {
	rows []*oldRow
	// held are the tenants on hold, and those in the backup.
	held, savedHeld map[string]bool
	// keptArchive has each erased tenant, and whether its last erasure left the archive.
	keptArchive map[string]bool
}

func (c *custody) backUp() {
	for _, row := range c.rows {
		row.saved = row.online
	}
}

// restore keeps every hold, and brings back the lifted ones that the backup has.
func (c *custody) restore() {
	maps.Copy(c.held, c.savedHeld)
	for _, row := range c.rows {
		row.online = row.saved
	}
}

// archive notes an export of the online rows.
func (c *custody) archive(succeeded, dropped bool) {
	for _, row := range c.rows {
		switch {
		case !row.online:
		case succeeded:
			row.archived, row.online = true, !dropped
		default:
			row.unsure = true
		}
	}
}

func (c *custody) erase(tenant string, keepArchive bool) {
	c.keptArchive[tenant] = keepArchive
	for _, row := range c.rows {
		if row.tenant == tenant {
			row.erased = row.erased || !keepArchive
			row.archived, row.online = row.archived || row.online, false
		}
	}
}

// search checks the keys that a search of all months listed. An answer that names skipped
// months may lack rows.
func (c *custody) search(listed []string, complete bool) error {
	for _, row := range c.rows {
		i := slices.Index(listed, row.key)
		switch kept := row.online || row.archived; {
		case i >= 0 && slices.Contains(listed[i+1:], row.key):
			return violated("listed twice", "a search lists the old row %s twice", row.key)
		case i >= 0 && row.erased && complete:
			return violated("not erased", "a search lists the old row %s", row.key)
		case i < 0 && kept && !row.erased && !row.unsure && complete:
			return violated("row lost", "a complete search lacks the old row %s (%+v)", row.key, *row)
		}
	}
	return nil
}

package setup

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"dedupledger/internal/config"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/program/command/doctor"
	"dedupledger/topics"
)

// Wanted is what the flags of `dedup init` and `dedup try` say about a topic's entry.
type Wanted struct {
	rules.Entry
	ScopeInRecords bool     // --scope-from key
	HashIgnore     []string // for the rule of its flow
}

// SetScopeFrom reads --scope-from, after the other flags.
func (w *Wanted) SetScopeFrom(from string) error {
	switch {
	case from != topics.ScopeFromKey:
		return fmt.Errorf("%.100q: write key if each record key is tenant:flow; for one scope, give --tenant none instead", from)
	case w.Tenant != "":
		return errors.New("--tenant says that already; give only one of them")
	case usesRecordKey(w.ID):
		return errors.New("this ID uses the record key to identify a message, so that cannot be its scope; choose a field or a header")
	default:
		w.ScopeInRecords = true
	}
	return nil
}

// mayNameScopes reports whether a new topic's records get their own scopes, unless a sample shows that they name none.
func (w *Wanted) mayNameScopes(c *config.Config, topic string) bool {
	return w.ScopeInRecords || w.Tenant == "" && w.Flow == "" && doctor.IsRawIngest(c, topic) && !usesRecordKey(w.ID)
}

// entryFor completes the flags to a topic's entry, but for the defaults of its window. What they leave
// out comes from was, the entry that the topic has or continues, or else from the sample.
func (w *Wanted) entryFor(c *config.Config, topic string, was *rules.Entry, found *sample) rules.Entry {
	e := w.Entry
	if was != nil {
		e.Window = cmp.Or(e.Window, was.Window)
		e.WindowClock = was.WindowClock
		e.Clean = cmp.Or(e.Clean, was.Clean)
		e.CheckIgnore = union(was.CheckIgnore, e.CheckIgnore)
	}

	switch {
	case w.ScopeInRecords, w.Tenant != "":
	case was != nil && (was.Tenant != "" || w.Flow == "" && !usesRecordKey(w.ID)):
		e.Tenant = was.Tenant
		e.ID.WithRecordKey = e.ID.WithRecordKey || was.ID.WithRecordKey && takesRecordKey(e.ID)
	case !w.mayNameScopes(c, topic) || found.namesNoScope():
		// The record key may be the tenant, or an entity within which the ID counts. In doubt, deliver.
		e.Tenant = topics.TenantNone
		e.ID.WithRecordKey = takesRecordKey(e.ID) && (e.ID.WithRecordKey || !slices.Contains(e.CheckIgnore, rules.IDRecordKey))
	}

	if e.Tenant != "" && was != nil {
		e.Flow = cmp.Or(e.Flow, was.Flow)
	}
	return e
}

func takesRecordKey(id rules.ID) bool {
	return id.Extractor != msgkey.CE && id.Extractor != msgkey.Debezium && id.Extractor != msgkey.RecordKey
}

// formerEntry returns the entry that a topic has. A new topic continues the one that writes to the same
// clean topic, so that a renamed topic keeps its keys. It returns nil if there is neither.
func (w *Wanted) formerEntry(c *config.Config, topic string) *rules.Entry {
	if e, listed := c.Entry(topic); listed {
		return &e
	}
	router, err := c.Router()
	if err != nil || w.Clean == "" { // the caller reports the error
		return nil
	}

	for _, other := range router.Listed() {
		e, listed := c.Entry(other)
		if clean, _ := router.Clean(other); clean != w.Clean {
			continue
		}
		if listed {
			e.Flow = e.FlowOf(other)
			return &e
		}
		if scope, _ := router.FixedScope(other); scope.Tenant == topics.DefaultTenant {
			return &rules.Entry{Tenant: topics.TenantNone, Flow: scope.Flow}
		}
	}
	return nil
}

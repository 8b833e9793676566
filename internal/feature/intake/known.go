package intake

import (
	"context"
	"crypto/sha256"
	"errors"
	"slices"
	"strings"
	"time"

	"dedupledger/internal/keys/decode"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// recoveryWait limits the wait for a restored ledger, which one blocked partition could
// otherwise prolong for all tenants.
const recoveryWait = time.Minute

// unit is a file, or one of its interchanges, that may have passed unsplit before.
type unit struct {
	file        *File
	interchange int // -1 for the file
	value       []byte
	asked       []ledger.Key // by findLive
	known       bool
	keyGlobs    []string // as in ledger.Keyed

	asDocument *ledger.Keyed // see asOneDocument
}

// keepKnown leaves those batches whole that the filter will hold as copies of a whole one:
//
//	a batch reaches clean before the hub splits
//	the partner sends it again
//	its parts have no keys in the ledger, so they would be NEW
func (p *Planner) keepKnown(ctx context.Context, files []*File) error {
	keyer := rules.NewKeyer(p.Rules)
	var units []*unit
	keys, owners := map[string][]ledger.LiveKey{}, map[string][]*unit{}
	for _, f := range files {
		// Under entry: both, a gateway registers a file before it produces it. That has delivered nothing.
		attempt, _ := p.Input.Header(f.in.Headers, topics.HeaderAttempt)
		gateway, _, _ := strings.Cut(string(attempt), "/")
		for _, u := range f.units() {
			units = append(units, u)
			whole := keyer.WholeKey(f.scope, u.value, u.lookup(p.Input))
			u.asked = wholeKeys(&whole)
			u.keyGlobs = whole.KeyGlobs
			u.asDocument = asOneDocument(&whole)
			for _, k := range u.asked {
				keys[k.Scope], owners[k.Scope] = append(keys[k.Scope], ledger.LiveKey{Key: k, Both: true, NotBy: gateway}), append(owners[k.Scope], u)
			}
		}
	}
	history := keyer.EarlierRules()
	if err := p.findLive(ctx, keys, owners); errors.Is(err, ledger.ErrBehind) && p.waitedEnough() {
		for _, u := range units {
			u.asked = nil
		}
		history = append(slices.Clone(history), decode.EarlierRules{Input: p.Input, Keyer: keyer, Differ: func(string) bool { return true }})
	} else if err != nil {
		return err
	}
	err := p.findEqual(ctx, units, history)
	kept := map[*File][]int{}
	for _, u := range units {
		if u.known && u.interchange < 0 {
			u.file.result = resultKnown
		} else if u.known {
			kept[u.file] = append(kept[u.file], u.interchange)
		}
	}
	for f, interchanges := range kept {
		f.batch.KeepWhole(interchanges)
	}
	return err
}

func (f *File) units() []*unit {
	all := []*unit{{file: f, interchange: -1, value: f.in.Value}}
	for i, value := range f.batch.Interchanges() {
		all = append(all, &unit{file: f, interchange: i, value: value})
	}
	return all
}

// lookup gives an interchange no headers, because they are the file's.
func (u *unit) lookup(input topics.Input) split.Lookup {
	ofFile := u.file.lookup(input)
	return func(name string, back int) ([]byte, bool) {
		if u.interchange >= 0 || split.IsHeader(name) {
			return nil, false
		}
		return ofFile(name, back)
	}
}

func (p *Planner) findLive(ctx context.Context, keys map[string][]ledger.LiveKey, owners map[string][]*unit) error {
	for scope := range keys {
		rows, err := p.Ledger.Live(ctx, keys[scope])
		if err != nil {
			return err
		}
		p.behindSince.Store(0)
		for i, u := range owners[scope] {
			u.known = u.known || !rows[i].FirstSeenAt.IsZero()
		}
	}
	return nil
}

func (p *Planner) waitedEnough() bool {
	p.behindSince.CompareAndSwap(0, time.Now().UnixNano())
	return time.Since(time.Unix(0, p.behindSince.Load())) > recoveryWait
}

// findEqual follows the filter: a key of replaced rules counts only with an equal payload.
func (p *Planner) findEqual(ctx context.Context, units []*unit, history []decode.EarlierRules) error {
	var regs []ledger.Registration
	var owners []*unit
	for _, earlier := range history {
		for _, u := range units {
			if !earlier.Concern(u.keyGlobs) {
				continue
			}
			if scope := u.file.scope.String(); !earlier.Differ(scope) || earlier.Wrong != nil && earlier.Wrong(scope) {
				continue
			}
			keyed := earlier.Keyer.Key(u.file.scope, u.value, u.lookup(earlier.Input))
			keyed.Previous = nil
			keys := slices.DeleteFunc(wholeKeys(&keyed), func(k ledger.Key) bool { return slices.Contains(u.asked, k) })
			whole := ledger.Registration{
				Keys: keys, PayloadSHA256: sha256.Sum256(u.value), HashMode: keyed.HashMode, CanonicalSHA256: keyed.CanonicalSHA256,
			}
			if u.file.isPackage && u.interchange < 0 && keyed.Document.Kind != "" { // those rules saw at most one of its documents
				whole.Keys = []ledger.Key{keyed.Key}
				whole.Document = keyed.Document
			}
			owners = append(owners, u)
			regs = append(regs, whole)
		}
	}
	for _, u := range units {
		if k := u.asDocument; k != nil {
			owners = append(owners, u)
			regs = append(regs, ledger.Registration{
				Keys: []ledger.Key{k.Key}, Document: k.Document,
				PayloadSHA256: sha256.Sum256(u.value), HashMode: k.HashMode, CanonicalSHA256: k.CanonicalSHA256,
			})
		}
	}
	if len(regs) == 0 {
		return nil
	}
	same, err := p.Ledger.SamePayload(ctx, ledger.LookupsOf(regs))
	for _, i := range same {
		owners[i].known = true
	}
	return err
}

// asOneDocument returns the keys that a package had before its attachments got a type, or nil.
func asOneDocument(whole *ledger.Keyed) *ledger.Keyed {
	for k := whole.Previous; k != nil; k = k.Previous {
		if !k.By.AnyPayload() && ledger.IsDocumentKey(k.Key.Key) {
			return k
		}
	}
	return nil
}

// wholeKeys omits the keys of single documents, which their parts have too.
func wholeKeys(keyed *ledger.Keyed) (keys []ledger.Key) {
	for ; keyed != nil; keyed = keyed.Previous {
		if keyed.Code != "" {
			continue
		}
		for _, key := range slices.Concat([]string{keyed.Key.Key}, keyed.Aliases) {
			if !ledger.IsDocumentKey(key) {
				keys = append(keys, ledger.Key{Scope: keyed.Key.Scope, Key: key})
			}
		}
	}
	return keys
}

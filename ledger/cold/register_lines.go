package cold

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"dedupledger/ledger"
)

// The reason codes with which the ledger itself makes a record INVALID.
const (
	codeFedByAPI       = ledger.CodeFedByAPI
	codeFedByKafka     = ledger.CodeFedByKafka
	codeOutputRejected = ledger.CodeOutputRejected
)

// refusals are parallel to a chunk's registrations: the code that turns one
// into an INVALID, or "".
type refusals []string

// chunk is a ledger.Chunk laid out as the function takes it.
type chunk struct {
	*ledger.Chunk
	refused  refusals
	scratch  *scratch
	calls    bool     // the records are API requests
	scopes   []string // distinct, sorted by byte: the order of the locks
	advances []int    // indices of Advances, sorted by (topic id, partition)
	heads    []int32  // per registration, 1-based; 0: INVALID
	aliases  []keyRef // in the order of registrations
	scope    []int32  // per registration, 1-based into scopes; 0: INVALID
	advance  []int32  // per registration, 1-based into advances; 0: not from Kafka

	neighbors neighbors // to which the registrations have been led
}

// keyRef is one key of a registration.
type keyRef struct {
	of   int   // index of the registration
	key  int   // index among its keys
	head int32 // first line with this key, 1-based; the aliases' lines follow the records'
}

func layOut(c *ledger.Chunk, refused refusals) (*chunk, error) {
	k := &chunk{Chunk: c, refused: refused, scratch: newScratch()}
	if err := k.check(); err != nil {
		return nil, err
	}
	k.layScopes(k.peerLocks()...)
	k.layHeads()
	if err := k.checkTakeovers(); err != nil {
		return nil, err
	}
	return k, k.layAdvances()
}

// check catches caller bugs. A wrong ingress would make a record a duplicate of its own row.
func (k *chunk) check() error {
	if len(k.Registrations) > ledger.MaxKafkaChunk {
		return fmt.Errorf("a chunk of %d registrations; %d are allowed", len(k.Registrations), ledger.MaxKafkaChunk)
	}
	for i := range k.Registrations {
		r := &k.Registrations[i]
		if r.Origin.Ingress != k.Ingress {
			return fmt.Errorf("registration %d has ingress %d in a chunk with ingress %d", i, r.Origin.Ingress, k.Ingress)
		}
		if k.Ingress == ledger.IngressKafka && (r.Origin.Client != "" || r.Origin.Attempt != "") {
			return fmt.Errorf("registration %d is a Kafka record and has a client or an attempt", i)
		}
		if len(r.Keys) >= 1 && r.HashMode == "" {
			return fmt.Errorf("registration %d has no hash mode", i)
		}
		if err := checkAliases(r.Keys); err != nil {
			return fmt.Errorf("registration %d %w", i, err)
		}
	}
	return nil
}

// checkAliases requires distinct keys with one scope (one lock) and one window (one expiry).
func checkAliases(keys []ledger.Key) error {
	if len(keys) > 1+ledger.MaxAliases {
		return fmt.Errorf("has %d aliases; %d are allowed", len(keys)-1, ledger.MaxAliases)
	}
	for i := 1; i < len(keys); i++ {
		if keys[i].Scope != keys[0].Scope || keys[i].Window != keys[0].Window {
			return errors.New("has an alias of another scope or window")
		}
		for j := range i {
			if keys[j].Key == keys[i].Key {
				return errors.New("has one key twice")
			}
		}
	}
	return nil
}

// keyed reports whether registration i needs a row.
func (k *chunk) keyed(i int) bool { return len(k.Registrations[i].Keys) > 0 && k.refused[i] == "" }

// reason is why registration i gets no row, or "".
func (k *chunk) reason(i int) string {
	if k.keyed(i) {
		return ""
	}
	return cmp.Or(k.refused[i], k.Registrations[i].Reason)
}

// layScopes numbers the ledger scopes of the records, and further ones that the call must lock.
func (k *chunk) layScopes(further ...string) {
	numbers := map[string]int32{}
	for _, s := range further {
		numbers[s] = 0
	}
	for i := range k.Registrations {
		if k.keyed(i) && !k.continuesScope(i) {
			numbers[k.Registrations[i].Keys[0].Scope] = 0
		}
	}
	k.scopes = slices.Sorted(maps.Keys(numbers))
	for i, s := range k.scopes {
		numbers[s] = int32(i + 1)
	}
	k.scope = make([]int32, len(k.Registrations))
	for i := range k.Registrations {
		switch {
		case k.continuesScope(i):
			k.scope[i] = k.scope[i-1]
		case k.keyed(i):
			k.scope[i] = numbers[k.Registrations[i].Keys[0].Scope]
		}
	}
}

// continuesScope reports whether a record has the ledger scope of the one before. Most do, because
// the scope chooses the partition, and comparing costs less than a look-up in a map.
func (k *chunk) continuesScope(i int) bool {
	if i == 0 || !k.keyed(i) || !k.keyed(i-1) {
		return false
	}
	return k.Registrations[i].Keys[0].Scope == k.Registrations[i-1].Keys[0].Scope
}

func (k *chunk) layHeads() {
	first := k.scratch.heads
	k.heads = make([]int32, len(k.Registrations))
	several := false
	for i := range k.Registrations {
		if !k.keyed(i) {
			continue
		}
		at := chunkKey{k.scope[i], k.Registrations[i].Keys[0].Key}
		if k.heads[i] = first[at]; k.heads[i] == 0 {
			k.heads[i], first[at] = int32(i+1), int32(i+1)
		}
		several = several || len(k.Registrations[i].Keys) > 1
	}
	if !several {
		return
	}
	next := int32(len(k.Registrations)) //nolint:gosec // at most MaxKafkaChunk
	for i := range k.Registrations {
		if !k.keyed(i) {
			continue
		}
		for j := 1; j < len(k.Registrations[i].Keys); j++ {
			at := chunkKey{k.scope[i], k.Registrations[i].Keys[j].Key}
			next++
			if first[at] == 0 {
				first[at] = next
			}
			k.aliases = append(k.aliases, keyRef{of: i, key: j, head: first[at]})
		}
	}
}

// checkTakeovers refuses a takeover that follows another record with the same key. The row
// is closed before any lookup, so the earlier record would get NEW instead.
func (k *chunk) checkTakeovers() error {
	if !k.takesOver() {
		return nil
	}
	met := make(map[chunkKey]bool, len(k.Registrations))
	for i := range k.Registrations {
		if !k.keyed(i) {
			continue
		}
		r := &k.Registrations[i]
		for _, key := range r.Keys {
			if r.Attempt != "" && met[chunkKey{k.scope[i], key.Key}] {
				return fmt.Errorf("registration %d takes a row over but follows another record with the same key", i)
			}
		}
		for _, key := range r.Keys {
			met[chunkKey{k.scope[i], key.Key}] = true
		}
	}
	return nil
}

// takesOver reports whether a record names an API attempt.
func (k *chunk) takesOver() bool {
	for i := range k.Registrations {
		if k.Registrations[i].Attempt != "" && k.keyed(i) {
			return true
		}
	}
	return false
}

func (k *chunk) layAdvances() error {
	k.advances = make([]int, len(k.Advances))
	for i := range k.advances {
		k.advances[i] = i
	}
	slices.SortFunc(k.advances, func(a, b int) int {
		p, q := k.Advances[a].Partition, k.Advances[b].Partition
		return cmp.Or(bytes.Compare(p.Topic[:], q.Topic[:]), cmp.Compare(p.Partition, q.Partition))
	})
	k.advance = make([]int32, len(k.Registrations))
	if k.Ingress != ledger.IngressKafka {
		return nil
	}
	numbers := make(map[ledger.Partition]int32, len(k.Advances))
	for i, a := range k.advances {
		numbers[k.Advances[a].Partition] = int32(i + 1)
	}
	var previous ledger.Partition
	for i := range k.Registrations {
		o := &k.Registrations[i].Origin
		p := ledger.Partition{Topic: o.Topic, Partition: o.Partition}
		if i > 0 && p == previous {
			k.advance[i] = k.advance[i-1]
			continue
		}

		previous = p
		if k.advance[i] = numbers[p]; k.advance[i] == 0 {
			return fmt.Errorf("registration %d belongs to partition %s, for which the chunk has no advance", i, p)
		}
	}
	return nil
}

// wasRefused finds the registrations that an answer refused.
func (k *chunk) wasRefused(scopes, lines []int32) refusals {
	now := slices.Clone(k.refused)
	code := codeFedByAPI
	if k.Ingress == ledger.IngressAPI {
		code = codeFedByKafka
	}
	for i := range k.Registrations {
		if slices.Contains(scopes, k.scope[i]) && !k.Registrations[i].Both {
			now[i] = code
		}
		if slices.Contains(lines, int32(i+1)) {
			now[i] = codeOutputRejected
		}
	}
	return now
}

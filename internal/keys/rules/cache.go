package rules

import "sync"

// generation is how many entries one generation of a cache holds.
const generation = 16_384

// cache holds what was computed for recent scopes. Producers choose scopes, so it is bounded: when
// the young generation fills, the old one is dropped. Hits move to the young one.
type cache[V any] struct {
	mu         sync.RWMutex
	young, old map[string]V
}

// get returns the cached value or calls find. Concurrent misses compute equal results. It
// takes bytes so that a hit allocates no string.
func (c *cache[V]) get(bytes []byte, find func(string) V) V {
	c.mu.RLock()
	f, young := c.young[string(bytes)]
	old := false
	if !young {
		f, old = c.old[string(bytes)]
	}
	c.mu.RUnlock()
	if young {
		return f
	}
	scope := string(bytes)
	if !old {
		f = find(scope)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.young == nil || len(c.young) >= generation {
		c.young, c.old = make(map[string]V), c.young
	}
	c.young[scope] = f
	return f
}

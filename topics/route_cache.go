package topics

import "sync"

// maxCachedRoutes bounds the cache, because a request can name any topic.
const maxCachedRoutes = 1024

// routeCache holds a Router's routes by raw topic. Deriving one compiles regular expressions.
type routeCache struct {
	mu     sync.Mutex
	routes map[string]*Route
}

func (c *routeCache) get(raw string) *Route {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.routes[raw]
}

func (c *routeCache) put(t *Route) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.routes == nil || len(c.routes) >= maxCachedRoutes {
		c.routes = map[string]*Route{}
	}
	c.routes[t.Raw] = t
}

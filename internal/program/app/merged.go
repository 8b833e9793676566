package app

import (
	"slices"
	"sync"

	"dedupledger/internal/program/command/doctor"
	"dedupledger/processor"
	"dedupledger/topics"
)

// watchTenants returns a function that logs doctor's warning of tenants that share a scope, once
// for each topic. Under Compose and Helm nobody runs init, and perhaps nobody runs doctor. It
// examines one batch a second.
func (a *app) watchTenants() func(processor.BatchReport) {
	c := a.Config
	hasFixedScopes := len(c.Topics.Scopes) > 0 || slices.Contains(c.Topics.ScopeFrom, topics.ScopeFromTopic)
	if !hasFixedScopes {
		return func(processor.BatchReport) {}
	}
	router, _ := c.Router() // both were checked when the configuration was loaded
	set, _ := c.Rules()
	merged := doctor.MergedTenants{Config: c, Router: router, Rules: set}

	var mu sync.Mutex
	var second int64
	return func(b processor.BatchReport) {
		mu.Lock()
		defer mu.Unlock()
		if b.Polled.Unix() == second {
			return
		}
		second = b.Polled.Unix()
		for rec := range b.Records {
			if text := merged.Add(rec); text != "" {
				a.Log.Warn("tenants share a scope", "cause", text, "fix", doctor.SeparateTenants)
			}
		}
	}
}

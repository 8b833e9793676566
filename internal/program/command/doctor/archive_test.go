package doctor

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/config"
	"dedupledger/internal/feature/archive/store"
)

func TestArchiveBucketPolicy(t *testing.T) {
	t.Parallel()
	type change func(*store.Policy, *config.S3)
	for want, apply := range map[string]change{
		"ok.*match":               func(*store.Policy, *config.S3) {},
		"ok.*Object Lock":         func(p *store.Policy, c *config.S3) { c.ObjectLock, p.DefaultRetention = "none", setting.Year },
		"warn.*can be deleted":    func(_ *store.Policy, c *config.S3) { c.ObjectLock = "none" },
		"warn.*no lifecycle rule": func(p *store.Policy, _ *config.S3) { p.Rules = nil },
		"warn.*old versions":      func(p *store.Policy, _ *config.S3) { p.Rules[0].Purges = false },
		"FAIL.*no Object Lock":    func(p *store.Policy, _ *config.S3) { p.ObjectLock = false },
		"FAIL.*unreadable":        func(p *store.Policy, _ *config.S3) { p.Rules[0].Prefix = "" },
		"FAIL.*after 364d":        func(p *store.Policy, _ *config.S3) { p.Rules[0].Expires -= setting.Day },
	} {
		policy := store.Policy{ObjectLock: true, Versioned: true, Rules: []store.Rule{{Prefix: "tenant=", Expires: setting.Year, Freezes: true, Purges: true}}}
		c := config.Archive{Keep: setting.Year, S3: config.S3{ObjectLock: "compliance"}}
		apply(&policy, &c.S3)
		found := judgeBucket(policy, &c, 14)
		require.Len(t, found, 1, want)
		require.Regexp(t, want, fmt.Sprint(found[0]))
	}
}

func TestLifecycleMustReachTheEndOfTheYear(t *testing.T) {
	t.Parallel()
	policy := store.Policy{ObjectLock: true, Rules: []store.Rule{{Prefix: "tenant=", Expires: 10 * setting.Year}}}
	c := config.Archive{Keep: 10 * setting.Year, S3: config.S3{ObjectLock: "compliance"}}
	require.Regexp(t, "FAIL.*after 3650d", fmt.Sprint(judgeBucket(policy, &c, 2)))
	require.NotContains(t, fmt.Sprint(judgeBucket(policy, &c, 14)), "FAIL")
}

package store

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
)

const day = 24 * time.Hour

// Policy is a bucket's Object Lock and lifecycle configuration.
type Policy struct {
	ObjectLock       bool
	DefaultRetention time.Duration
	Rules            []Rule // enabled, and matching some of the store's objects
}

// Rule is a lifecycle rule.
type Rule struct {
	ID      string
	Prefix  string        // relative to the store
	Expires time.Duration // age at which a new object is deleted; 0 for never
	Freezes bool
}

// Covers reports whether the rule matches any name with this prefix.
func (r Rule) Covers(prefix string) bool {
	return strings.HasPrefix(prefix, r.Prefix) || strings.HasPrefix(r.Prefix, prefix)
}

// Policy reads the bucket's configuration.
func (s *S3) Policy(ctx context.Context) (p Policy, err error) {
	enabled, _, validity, unit, err := s.client.GetObjectLockConfig(ctx, s.config.Bucket)
	if err != nil && code(err) != "ObjectLockConfigurationNotFoundError" {
		return p, s.explain("", err)
	}
	p.ObjectLock = enabled == "Enabled"
	if validity != nil && unit != nil {
		p.DefaultRetention = time.Duration(*validity) * day //nolint:gosec // at most 100 years
		if *unit == minio.Years {
			p.DefaultRetention *= 365
		}
	}
	p.Rules, err = s.rules(ctx)
	return p, err
}

func (s *S3) rules(ctx context.Context) (rules []Rule, err error) {
	lifecycle, err := s.client.GetBucketLifecycle(ctx, s.config.Bucket)
	if code(err) == "NoSuchLifecycleConfiguration" {
		return nil, nil
	}
	if err != nil {
		return nil, s.explain("", err)
	}
	for i := range lifecycle.Rules {
		r := &lifecycle.Rules[i]
		rule := Rule{
			ID: r.ID, Prefix: cmp.Or(r.RuleFilter.Prefix, r.RuleFilter.And.Prefix, r.Prefix),
			Expires: time.Duration(r.Expiration.Days) * day, Freezes: freezes(r.Transition.StorageClass),
		}
		if !r.Expiration.Date.IsZero() {
			rule.Expires = max(time.Until(r.Expiration.Date.Time).Truncate(day), day)
		}
		tagged := r.RuleFilter.Tag.Key != "" || len(r.RuleFilter.And.Tags) > 0 // our objects have no tags
		if r.Status == "Enabled" && !tagged && rule.Covers(s.prefix) {
			rule.Prefix = rule.Prefix[min(len(s.prefix), len(rule.Prefix)):]
			rules = append(rules, rule)
		}
	}
	return rules, nil
}

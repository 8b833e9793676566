package store

import (
	"bytes"
	"cmp"
	"context"
	"encoding/xml"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
)

const day = 24 * time.Hour

// Policy is a bucket's Object Lock and lifecycle configuration.
type Policy struct {
	ObjectLock       bool
	Versioned        bool // an expired object stays as a noncurrent version
	DefaultRetention time.Duration
	Rules            []Rule // enabled, and matching some of the store's objects
}

// Rule is a lifecycle rule.
type Rule struct {
	ID      string
	Prefix  string        // relative to the store
	Expires time.Duration // age at which a new object is deleted; 0 for never
	Freezes bool
	Purges  bool // deletes noncurrent versions
}

// Covers reports whether the rule matches any name with this prefix.
func (r Rule) Covers(prefix string) bool {
	return strings.HasPrefix(prefix, r.Prefix) || strings.HasPrefix(r.Prefix, prefix)
}

// Policy reads the bucket's configuration.
func (s *S3) Policy(ctx context.Context) (p Policy, err error) {
	enabled, _, validity, unit, err := s.client.GetObjectLockConfig(ctx, s.config.Bucket)
	if err != nil && code(err) != "ObjectLockConfigurationNotFoundError" && code(err) != "NotImplemented" {
		return p, s.explain("", err)
	}
	p.ObjectLock = enabled == "Enabled"
	if validity != nil && unit != nil {
		p.DefaultRetention = time.Duration(*validity) * day //nolint:gosec // at most 100 years
		if *unit == minio.Years {
			p.DefaultRetention *= 365
		}
	}
	versioning, err := s.client.GetBucketVersioning(ctx, s.config.Bucket)
	if err != nil && !Unreadable(err) {
		return p, s.explain("", err)
	}
	p.Versioned = p.ObjectLock || versioning.Status != ""
	p.Rules, err = s.Rules(ctx)
	return p, err
}

// Unreadable reports whether the server does not show a bucket's configuration to this client.
func Unreadable(err error) bool { return code(err) == "AccessDenied" || code(err) == "NotImplemented" }

// Rules reads the bucket's lifecycle rules.
func (s *S3) Rules(ctx context.Context) (rules []Rule, err error) {
	// The library keeps only a rule's last transition, so they are read from its response.
	var body bytes.Buffer
	var raw struct {
		Rules []struct {
			Classes []string `xml:"Transition>StorageClass"`
		} `xml:"Rule"`
	}
	lifecycle, err := s.client.GetBucketLifecycle(context.WithValue(ctx, copyKey{}, &body), s.config.Bucket)
	if code(err) == "NoSuchLifecycleConfiguration" {
		return nil, nil
	}
	if err == nil {
		err = xml.Unmarshal(body.Bytes(), &raw)
	}
	if err != nil {
		return nil, s.explain("", err)
	}
	for i := range lifecycle.Rules {
		r := &lifecycle.Rules[i]
		rule := Rule{
			ID: r.ID, Prefix: cmp.Or(r.RuleFilter.Prefix, r.RuleFilter.And.Prefix, r.Prefix),
			Expires: time.Duration(r.Expiration.Days) * day, Freezes: slices.ContainsFunc(raw.Rules[i].Classes, freezes),
			Purges: r.NoncurrentVersionExpiration.NoncurrentDays > 0 && r.NoncurrentVersionExpiration.NewerNoncurrentVersions == 0 || r.Expiration.DeleteAll.IsEnabled(),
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

// copyKey marks a context whose value, a *bytes.Buffer, receives the last response body.
type copyKey struct{}

type copyingTransport struct{ http.RoundTripper }

func (t copyingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := t.RoundTripper.RoundTrip(r)
	if body, ok := r.Context().Value(copyKey{}).(*bytes.Buffer); ok && err == nil {
		body.Reset()
		response.Body = struct {
			io.Reader
			io.Closer
		}{io.TeeReader(response.Body, body), response.Body}
	}
	return response, err
}

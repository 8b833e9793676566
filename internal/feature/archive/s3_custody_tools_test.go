//go:build tools

package archive

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/lifecycle"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/feature/archive/store"
)

func (b *bucket) expireAfter(prefix string, days int) {
	b.t.Helper()
	rule := lifecycle.Rule{ID: "cleanup", Status: "Enabled", RuleFilter: lifecycle.Filter{Prefix: prefix}, Expiration: lifecycle.Expiration{Days: lifecycle.ExpirationDays(days)}}
	require.NoError(b.t, b.admin.SetBucketLifecycle(b.t.Context(), b.config.Bucket, &lifecycle.Configuration{Rules: []lifecycle.Rule{rule}}))
}

func (b *bucket) versions(prefix string) []store.Version {
	b.t.Helper()
	all, err := b.Store.Versions(b.t.Context(), prefix)
	require.NoError(b.t, err)
	return all
}

func s3EarlyExpiry(t *testing.T, b *bucket) {
	// The last rule lets a manifest be stored, which the earlier ones would then be refused for.
	for _, rule := range []struct {
		prefix string
		days   int
	}{{"", 30}, {"dedup/tenant=", 30}, {"dedup/manifests/", 50_000}} {
		b.expireAfter(rule.prefix, rule.days)
		b.direct()
		b.refuses(`lifecycle rule "cleanup"`)
		// Without the right to read the rules, the objects tell.
		b.interceptAll(func(w http.ResponseWriter, r *http.Request) bool {
			return r.URL.Query().Has("lifecycle") && s3Error(w, http.StatusForbidden, "AccessDenied", "Access Denied.")
		})
		b.refuses("a lifecycle rule deletes")
	}
	b.expireAfter("dedup/tenant=", 50_000)
	b.direct()
	b.archivesWhole()
	b.expireAfter("dedup/tenant=", 30)
	require.Contains(t, b.problems(), "a lifecycle rule deletes")
}

func s3LockLater(t *testing.T, b *bucket) {
	b.fill(april, 12).run(RunOptions{Month: april})
	b.run(RunOptions{KeepOnline: true})
	b.use(func(c *store.S3Config) { c.ObjectLock = "compliance" })
	require.Contains(t, b.problems(), "10 files of 2019-03 are not protected")
	b.run(RunOptions{})
	for _, v := range append(b.versions("tenant=acme/month=2019-03/"), store.Version{Name: manifestName(1)}) {
		h, err := b.Store.Hold(t.Context(), v)
		require.NoError(t, err)
		require.Equal(t, []any{"COMPLIANCE", 2120}, []any{h.Mode, h.Until.Year()}, v.Name)
	}
	require.NotContains(t, b.problems(), "2019-03")
	r, err := b.Repair(t.Context(), &Change{})
	require.NoError(t, err)
	require.Equal(t, &Repairs{Locks: 10}, r, "April")
	require.Empty(t, b.problems())
}

func s3LegalHold(t *testing.T, b *bucket) {
	b.run(RunOptions{})
	b.fill(april, 12)
	file := b.versions("tenant=acme/")[0]
	require.NoError(t, b.admin.PutObjectLegalHold(t.Context(), b.config.Bucket, "dedup/"+file.Name, minio.PutObjectLegalHoldOptions{Status: new(minio.LegalHoldEnabled)}))
	_, err := b.erase(false)
	require.ErrorContains(t, err, "legal hold")
	requireLookUp(t, b.searcher(), "hdr:6", 2, "")
	require.Empty(t, b.audits("tenant.erase"))

	require.Equal(t, 3, b.hold(false).Files)
	b.run(RunOptions{})
	require.Len(t, b.versions("tenant=acme/"), 6)
	for _, v := range b.versions("tenant=acme/") {
		require.ErrorContains(t, b.Store.Delete(t.Context(), v), "WORM")
	}
	require.Equal(t, 6, b.hold(true).Files)
	_, err = b.erase(false)
	require.NoError(t, err)
	require.Empty(t, b.versions("tenant=acme/"))
}

func s3Expire(t *testing.T, b *bucket) {
	b.Retention = setting.Year
	b.run(RunOptions{})
	hidden, locked := b.versions("tenant=acme-eu/")[0], b.versions("tenant=acme/")[0]
	require.NoError(t, b.Store.Delete(t.Context(), store.Version{Name: hidden.Name}), "a lifecycle rule adds a delete marker")
	require.NoError(t, b.Store.Retain(t.Context(), locked.Name, store.Governance, time.Now().Add(time.Hour)))
	_, err := b.Expire(t.Context(), &Change{})
	require.ErrorContains(t, err, "files of [acme]")
	require.Equal(t, b.versions("tenant=acme/"), b.versions(DataPrefix))
	requireLookUp(t, b.searcher(), "hdr:6", 1, "")
	requireLookUp(t, b.searcher(), "hdr:7", 0, "")
	require.Empty(t, b.problems())
}

// The proxy plays the bucket policy, and answers the uploads: MinIO without a KMS refuses the headers.
func s3Encryption(t *testing.T, b *bucket) {
	endpoint := b.interceptAll(func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method != http.MethodPut {
			return false
		}
		_, _ = io.Copy(io.Discard, r.Body)
		return r.Header.Get("X-Amz-Server-Side-Encryption")+r.Header.Get("X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id") == strings.TrimPrefix(r.URL.Path, "/encryption/dedup/") ||
			s3Error(w, http.StatusForbidden, "AccessDenied", "Access Denied.")
	})
	b.refuses("archive.s3.encryption")
	for _, c := range [][2]string{{"AES256", ""}, {"aws:kms", ""}, {"aws:kms", "key-1"}} {
		b.use(func(s *store.S3Config) { s.Endpoint, s.Encryption, s.KMSKeyID = endpoint, c[0], c[1] })
		require.NoError(t, b.Store.Put(t.Context(), c[0]+c[1], []byte("x"), store.PutOptions{}))
	}
}

func s3WithoutVersions(t *testing.T, b *bucket) {
	b.run(RunOptions{})
	require.Zero(t, b.hold(false).Files, "the bucket has no Object Lock")
	b.hold(true)
	b.interceptAll(func(w http.ResponseWriter, r *http.Request) bool {
		return r.URL.Query().Has("versions") && s3Error(w, http.StatusNotImplemented, "NotImplemented", "ListObjectVersions not implemented")
	})
	e, err := b.erase(false)
	require.NoError(t, err)
	require.Equal(t, 3, e.ArchiveFiles)
	b.direct()
	require.Empty(t, b.versions("tenant=acme/"))
}

func s3IgnoresConditions(t *testing.T, b *bucket) {
	b.interceptAll(func(_ http.ResponseWriter, r *http.Request) bool {
		return r.Method == http.MethodPut && strings.HasSuffix(r.URL.Path, "/probe") // 200, however often
	})
	b.refuses("ignores conditional puts")
	require.NoError(t, b.direct().ProbeConditionalPut(t.Context()))
}

// MinIO takes one transition per rule, and none to Glacier.
func s3Transitions(t *testing.T, b *bucket) {
	b.interceptAll(func(w http.ResponseWriter, r *http.Request) bool {
		if r.URL.Query().Has("lifecycle") {
			fmt.Fprint(w, `<LifecycleConfiguration><Rule><ID>tiers</ID><Status>Enabled</Status><Filter><Prefix>dedup/</Prefix></Filter>
				<Transition><Days>90</Days><StorageClass>GLACIER</StorageClass></Transition>
				<Transition><Days>30</Days><StorageClass>STANDARD_IA</StorageClass></Transition>
				<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration></Rule></LifecycleConfiguration>`)
		}
		return r.URL.Query().Has("lifecycle")
	})
	b.refuses("unreadable")
	policy, err := b.Store.(*store.S3).Policy(t.Context())
	require.NoError(t, err)
	require.Equal(t, []store.Rule{{ID: "tiers", Freezes: true, Purges: true}}, policy.Rules)
}

// MinIO refuses STANDARD_IA, which shows where that class is sent.
func s3SmallFiles(t *testing.T, b *bucket) {
	b.use(func(c *store.S3Config) { c.StorageClass = "STANDARD_IA" })
	b.archivesWhole()
	require.NoError(t, b.Store.Put(t.Context(), "small", make([]byte, 128<<10-1), store.PutOptions{Data: true}))
	require.ErrorContains(t, b.Store.Put(t.Context(), "large", make([]byte, 128<<10), store.PutOptions{Data: true}), "storage_class STANDARD_IA")
}

// The proxy answers as the S3 user guide says of Intelligent-Tiering's archive tiers.
func s3IntelligentTiering(t *testing.T, b *bucket) {
	b.run(RunOptions{})
	var requested sync.Map
	b.intercept(func(w http.ResponseWriter, r *http.Request) bool {
		w.Header().Set("X-Amz-Storage-Class", "INTELLIGENT_TIERING")
		w.Header().Set("X-Amz-Archive-Status", "ARCHIVE_ACCESS")
		if _, ok := requested.Load(r.URL.Path); ok {
			w.Header().Set("X-Amz-Restore", `ongoing-request="true"`)
		}
		if !r.URL.Query().Has("restore") {
			return r.Method == http.MethodGet && s3Error(w, http.StatusForbidden, "InvalidObjectState", "The object is archived.")
		}
		if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), "<Days>") {
			return s3Error(w, http.StatusBadRequest, "InvalidArgument", "Days is not accepted.")
		}
		requested.Store(r.URL.Path, true)
		return true
	})
	r, err := b.Restore(t.Context(), march, true)
	require.NoError(t, err)
	require.EqualValues(t, 9, r.Thawing)
	requireLookUp(t, b.searcher(), "hdr:6", 0, "2019-03 thawing")
}

//go:build tools

package archive

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/lifecycle"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/feature/archive/store"
)

func tools(t *testing.T) *devservices.Services {
	t.Helper()
	services, err := devservices.New(t.Context(), devservices.Options{})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, services.Close()) })
	return services
}

// bucket is a fixture whose archive is in MinIO, on loopback.
type bucket struct {
	*fixture
	config store.S3Config
	admin  *minio.Client
}

func keys(secret string) func() (string, string, error) {
	return func() (string, string, error) { return devservices.S3AccessKey, secret, nil }
}

func (b *bucket) use(change func(*store.S3Config)) *store.S3 {
	b.t.Helper()
	c := b.config
	change(&c)
	s, err := store.NewS3(&c)
	require.NoError(b.t, err)
	b.Store = s
	return s
}

func (b *bucket) direct() *store.S3 { return b.use(func(*store.S3Config) {}) }

// intercept puts a proxy before the server. It forwards a request unless handle answers it.
func (b *bucket) intercept(handle func(http.ResponseWriter, *http.Request) (answered bool)) {
	b.interceptAll(func(w http.ResponseWriter, r *http.Request) bool {
		return strings.HasSuffix(r.URL.Path, ".parquet") && handle(w, r)
	})
}

// interceptAll is intercept for all requests, not only those for Parquet files.
func (b *bucket) interceptAll(handle func(http.ResponseWriter, *http.Request) (answered bool)) (endpoint string) {
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: b.admin.EndpointURL().Host})
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !handle(w, r) {
			forward.ServeHTTP(w, r)
		}
	}))
	b.t.Cleanup(proxy.Close)
	b.use(func(c *store.S3Config) { c.Endpoint = proxy.URL })
	return proxy.URL
}

func s3Error(w http.ResponseWriter, status int, code, message string) bool {
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code><Message>%s</Message></Error>", code, message)
	return true
}

func adminOf(t *testing.T, addr string) *minio.Client {
	t.Helper()
	admin, err := minio.New(addr, &minio.Options{Creds: credentials.NewStaticV4(devservices.S3AccessKey, devservices.S3SecretKey, "")})
	require.NoError(t, err)
	return admin
}

func TestS3(t *testing.T) {
	t.Parallel()
	server, err := tools(t).StartS3(t.Context())
	require.NoError(t, err)
	admin := adminOf(t, server.Addr())
	for name, test := range map[string]func(*testing.T, *bucket){
		"failures": s3Failures, "listing": s3Listing, "lock": s3ObjectLock, "glacier": s3Glacier, "tiering": s3IntelligentTiering,
		"early-expiry": s3EarlyExpiry, "lock-later": s3LockLater, "lock-hold": s3LegalHold, "lock-expire": s3Expire,
		"encryption": s3Encryption, "unversioned": s3WithoutVersions, "overwrites": s3IgnoresConditions, "transitions": s3Transitions, "small": s3SmallFiles,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			require.NoError(t, admin.MakeBucket(t.Context(), name, minio.MakeBucketOptions{ObjectLocking: strings.HasPrefix(name, "lock")}))
			b := &bucket{newFixture(t).fill(march, 12), store.S3Config{
				Endpoint: server.URL(), Bucket: name, Prefix: "/dedup/", StorageClass: "STANDARD", Keys: keys(devservices.S3SecretKey),
			}, admin}
			b.direct()
			test(t, b)
		})
	}
}

func s3Failures(t *testing.T, b *bucket) {
	for message, change := range map[string]func(*store.S3Config){
		"check the S3 credentials":  func(c *store.S3Config) { c.Keys = keys("wrong") },
		"correct archive.s3.bucket": func(c *store.S3Config) { c.Bucket = "missing" },
		"ObjectLockConfiguration":   func(c *store.S3Config) { c.ObjectLock = "compliance" },
	} {
		b.use(change)
		b.refuses(message)
	}
	b.intercept(func(w http.ResponseWriter, r *http.Request) bool {
		return r.Method == http.MethodPut && s3Error(w, http.StatusInsufficientStorage, "XMinioStorageFull", "The disk is full.")
	})
	b.refuses("The disk is full")

	b.intercept(func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method != http.MethodPut {
			return false
		}
		if conn, err := new(net.Dialer).DialContext(r.Context(), "tcp", b.admin.EndpointURL().Host); err == nil {
			request, _ := httputil.DumpRequest(r, true)
			_, _ = conn.Write(request[:len(request)*3/4])
			_ = conn.Close()
		}
		panic(http.ErrAbortHandler) //nolint:forbidigo // net/http's way to cut a connection
	})
	b.refuses("s3://failures/dedup/tenant=")
	names, err := store.List(t.Context(), b.direct(), DataPrefix)
	require.NoError(t, err)
	require.Empty(t, names, "a cut upload leaves nothing")

	b.archivesWhole()
	requireLookUp(t, b.searcher(), "hdr:6", 1, "")
	require.ErrorIs(t, b.Store.Put(t.Context(), manifestName(1), []byte("{}"), store.PutOptions{}), store.ErrExists)
}

func s3Listing(t *testing.T, b *bucket) {
	const objects = 1001
	require.NoError(t, parallel(t.Context(), transfers, objects, func(ctx context.Context, i int) error {
		return b.Store.Put(ctx, fmt.Sprint("tenant=acme/", i), []byte("x"), store.PutOptions{})
	}))
	names, err := store.List(t.Context(), b.Store, "tenant=acme/")
	require.NoError(t, err)
	require.Len(t, names, objects)
	versions, err := b.Store.Versions(t.Context(), "tenant=acme/")
	require.NoError(t, err)
	require.Len(t, versions, objects)
	policy, err := b.direct().Policy(t.Context())
	require.NoError(t, err)
	require.Zero(t, policy)
}

func s3ObjectLock(t *testing.T, b *bucket) {
	b.fill(april, 12).run(RunOptions{Month: april})
	s := b.use(func(c *store.S3Config) { c.ObjectLock = "compliance" })
	b.run(RunOptions{})
	require.Contains(t, b.problems(), "10 files of 2019-04 are not protected")
	b.direct()
	require.Empty(t, b.problems(), "April was never promised a lock")
	e, err := b.EraseTenant(t.Context(), &EraseOptions{Tenant: "acme"})
	require.NoError(t, err)
	require.Equal(t, []any{3, 3, time.Date(2120, 1, 1, 0, 0, 0, 0, time.UTC)}, []any{e.ArchiveFiles, e.LockedFiles, e.LockedUntil})
	left, err := s.Versions(t.Context(), "tenant=acme/")
	require.NoError(t, err)
	require.Len(t, left, 3, "April has no version left")
	require.ErrorContains(t, s.Delete(t.Context(), left[0]), "WORM")
	requireLookUp(t, b.searcher(), "hdr:6", 0, "")
	require.Empty(t, b.problems())

	rules := lifecycle.NewConfiguration()
	for _, prefix := range []string{"dedup/tenant=", "other/"} {
		rules.Rules = append(rules.Rules, lifecycle.Rule{ID: prefix, Status: "Enabled", RuleFilter: lifecycle.Filter{Prefix: prefix}, Expiration: lifecycle.Expiration{Days: 1}})
	}
	require.NoError(t, b.admin.SetBucketLifecycle(t.Context(), "lock", rules))
	policy, err := s.Policy(t.Context())
	require.NoError(t, err)
	require.Equal(t, store.Policy{ObjectLock: true, Versioned: true, Rules: []store.Rule{{ID: "dedup/tenant=", Prefix: DataPrefix, Expires: 24 * time.Hour}}}, policy)
}

// glacier answers as the S3 API reference says of GetObject, HeadObject and RestoreObject
// for the class GLACIER. MinIO itself freezes nothing.
type glacier struct {
	requested sync.Map
	finished  atomic.Bool
}

func (g *glacier) handle(w http.ResponseWriter, r *http.Request) bool {
	_, requested := g.requested.Load(r.URL.Path)
	w.Header().Set("X-Amz-Storage-Class", "GLACIER")
	switch {
	case requested && g.finished.Load():
		w.Header().Set("X-Amz-Restore", `ongoing-request="false", expiry-date="Fri, 01 Jan 2100 00:00:00 GMT"`)
	case r.Method == http.MethodGet:
		return s3Error(w, http.StatusForbidden, "InvalidObjectState", "The object is archived.")
	case r.URL.Query().Has("restore") && requested:
		return s3Error(w, http.StatusConflict, "RestoreAlreadyInProgress", "A restore is in progress.")
	case r.URL.Query().Has("restore"):
		if body, _ := io.ReadAll(r.Body); !strings.Contains(string(body), "<Days>7</Days>") {
			return s3Error(w, http.StatusBadRequest, "MalformedXML", "Days is required.")
		}
		g.requested.Store(r.URL.Path, true)
		w.WriteHeader(http.StatusAccepted)
		return true
	case requested:
		w.Header().Set("X-Amz-Restore", `ongoing-request="true"`)
	}
	return false
}

func s3Glacier(t *testing.T, b *bucket) {
	b.run(RunOptions{})
	var g glacier
	b.intercept(g.handle)
	s := b.searcher()
	requireLookUp(t, s, "hdr:6", 0, "2019-03 frozen")
	requireLookUp(t, s, "hdr:never-sent", 0, "")
	require.Contains(t, b.problems(), "2019-03 is in Glacier")
	v, err := b.Verify(t.Context(), "", strings.Repeat("0", 64))
	require.NoError(t, err)
	require.Equal(t, 9, v.SkipFrozen())
	require.Len(t, v.Problems, 1, "only the unknown head")
	for range 2 {
		require.Equal(t, &Restored{Month: march, Files: 10, Thawing: 9, Tables: map[string]int64{}}, b.restore())
	}
	requireLookUp(t, s, "hdr:6", 0, "2019-03 thawing")
	g.finished.Store(true)
	requireLookUp(t, s, "hdr:6", 1, "")
	require.EqualValues(t, 12, b.restore().Tables["dedup_restored_2019_03"])
}

// Extensions are never downloaded; Parquet and JSON are built in.
const duckDB = `import sys, duckdb
db = duckdb.connect(config={"autoinstall_known_extensions": False, "autoload_known_extensions": False})
print(db.sql(sys.argv[1]).project("scope, key, epoch_us(first_seen_at), retry_count, origin_topic::text").fetchall())`

func TestDuckDBRunsTheDocumentedQuery(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("README.md")
	require.NoError(t, err)
	query := regexp.MustCompile("(?s)```sql\n([^`]*?unhex\\('(\\w+)'.*?)```").FindStringSubmatch(string(page))
	f := newFixture(t).fill(march, 3000).fill(april, 12)
	f.sql("update dedup_ledger_2019_03 set payload_sha256 = decode($1, 'hex') where key = 'hdr:6'", query[2])
	f.run(RunOptions{KeepOnline: true})
	f.sql("update dedup_ledger set retry_count = 41 where key = 'hdr:6'") // the first export is replaced
	f.run(RunOptions{})
	python := exec.CommandContext(t.Context(), "python3", "-c", duckDB, query[1])
	python.Dir, python.Env = f.dir, append(os.Environ(), "PYTHONPATH="+tools(t).Tool("duckdb"))
	out, err := python.CombinedOutput()
	require.NoError(t, err, "%s", out)
	require.Equal(t, "[('acme:as2', 'hdr:6', 1551398406000006, 41, '"+topicID+"')]\n", string(out))
}

func TestS3UsesTheCredentialChain(t *testing.T) {
	server, err := tools(t).StartS3(t.Context())
	require.NoError(t, err)
	require.NoError(t, adminOf(t, server.Addr()).MakeBucket(t.Context(), "chain", minio.MakeBucketOptions{}))
	for _, v := range os.Environ() {
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	noRole, home := httptest.NewServer(http.NotFoundHandler()), t.TempDir()
	defer noRole.Close()
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", noRole.URL) // the chain ends here, never at instance metadata
	t.Setenv("HOME", home)
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", home+"/keys")
	b := &bucket{fixture: newFixture(t).fill(march, 12), config: store.S3Config{Endpoint: server.URL(), Bucket: "chain"}}
	b.direct()
	b.refuses("found no AWS credentials")

	profile := "[default]\naws_access_key_id=" + devservices.S3AccessKey + "\naws_secret_access_key=" + devservices.S3SecretKey
	require.NoError(t, os.WriteFile(home+"/keys", []byte(profile), 0o600))
	b.run(RunOptions{KeepOnline: true})

	require.NoError(t, os.Remove(home+"/keys"))
	t.Setenv("AWS_ACCESS_KEY_ID", devservices.S3AccessKey)
	t.Setenv("AWS_SECRET_ACCESS_KEY", devservices.S3SecretKey)
	b.use(func(c *store.S3Config) { c.Keys = keys("wrong") })
	b.refuses("check the S3 credentials") // configured keys do not fall back to the chain
	b.direct()
	b.archivesWhole()
}

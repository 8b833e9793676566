package store

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/encrypt"
)

// S3Config locates a bucket.
type S3Config struct {
	Endpoint, Bucket, Prefix, Region string
	StorageClass                     string
	ObjectLock                       string // governance or compliance; anything else sets no retention
	Encryption, KMSKeyID             string // AES256 or aws:kms; anything else sends no header
	// Keys returns the current key pair. If nil, the standard credential chain is used.
	Keys func() (access, secret string, err error)
}

// S3 is a Store in a bucket.
type S3 struct {
	config S3Config
	client *minio.Client
	prefix string // empty, or ends in a slash
}

const (
	attempts = 4
	// transferTimeout ends a stalled transfer. Objects have a few megabytes.
	transferTimeout = 5 * time.Minute
	// smallObject is the least size that AWS bills in the cheaper storage classes.
	smallObject = 128 << 10
)

// NewS3 does not connect.
func NewS3(c *S3Config) (*S3, error) {
	u, err := url.Parse(cmp.Or(c.Endpoint, "https://s3.amazonaws.com"))
	if err != nil {
		return nil, fmt.Errorf("archive.s3.endpoint: %w", err)
	}
	transport, err := minio.DefaultTransport(u.Scheme == "https")
	if err != nil {
		return nil, err
	}
	client, err := minio.New(u.Host, &minio.Options{
		Creds: credentialsOf(c), Secure: u.Scheme == "https", Region: c.Region, MaxRetries: attempts, Transport: copyingTransport{transport},
	})
	if err != nil {
		return nil, fmt.Errorf("archive.s3.endpoint: %w", err)
	}
	// The library prefers AWS's dual-stack names, which bypass VPC endpoints.
	client.SetS3EnableDualstack(strings.Contains(u.Host, ".dualstack."))
	return &S3{*c, client, strings.TrimPrefix(strings.Trim(c.Prefix, "/")+"/", "/")}, nil
}

func (s *S3) String() string { return "s3://" + s.config.Bucket + "/" + s.prefix }

func code(err error) string {
	response, _ := errors.AsType[minio.ErrorResponse](err)
	return response.Code
}

// explain names the object and the setting at fault.
func (s *S3) explain(name string, err error) error {
	if err == nil {
		return nil
	}
	switch code(err) {
	case "NoSuchKey":
		err = ErrMissing
	case "PreconditionFailed":
		err = ErrExists
	case "InvalidObjectState":
		err = ErrFrozen
	case "NoSuchBucket":
		err = fmt.Errorf("create the bucket or correct archive.s3.bucket: %w", err)
	case "InvalidAccessKeyId", "SignatureDoesNotMatch", "ExpiredToken", "AccessDenied":
		err = fmt.Errorf("check the S3 credentials and their permissions: %w", err)
	case "InvalidStorageClass":
		err = fmt.Errorf("the server refuses archive.s3.storage_class %s; try STANDARD: %w", s.config.StorageClass, err)
	}
	return fmt.Errorf("%s%s: %w", s, name, err)
}

// Put sends a single conditional request, so an interrupted upload leaves nothing behind.
func (s *S3) Put(ctx context.Context, name string, data []byte, o PutOptions) error {
	ctx, cancel := context.WithTimeout(ctx, transferTimeout)
	defer cancel()
	options := minio.PutObjectOptions{DisableMultipart: true, SendContentMd5: true}
	options.SetMatchETagExcept("*")
	if o.Data {
		if options.StorageClass = s.config.StorageClass; len(data) < smallObject {
			options.StorageClass = "STANDARD"
		}
	}
	if s.LockMode() != "" && lockable(o.RetainUntil) {
		options.Mode, options.RetainUntilDate = minio.RetentionMode(s.LockMode()), o.RetainUntil.UTC()
	}
	switch s.config.Encryption {
	case "AES256":
		options.ServerSideEncryption = encrypt.NewSSE()
	case "aws:kms":
		options.ServerSideEncryption, _ = encrypt.NewSSEKMS(s.config.KMSKeyID, nil) // fails only on a context
	}
	_, err := s.client.PutObject(ctx, s.config.Bucket, s.prefix+name, bytes.NewReader(data), int64(len(data)), options)
	if code(err) == "AccessDenied" {
		return fmt.Errorf("%w (a bucket policy may also demand archive.s3.encryption or archive.s3.kms_key_id)", s.explain(name, err))
	}
	return s.explain(name, err)
}

// ErrOverwrites means that the server ignores If-None-Match.
var ErrOverwrites = errors.New("the server ignores conditional puts, so two writers could overwrite each other's manifests")

// ProbeConditionalPut writes a small object twice. The server must refuse at least the second.
func (s *S3) ProbeConditionalPut(ctx context.Context) error {
	for range 2 {
		if err := s.Put(ctx, "probe", []byte("dedup tests conditional puts with this object.\n"), PutOptions{}); errors.Is(err, ErrExists) {
			return nil
		} else if err != nil {
			return err
		}
	}
	return fmt.Errorf("%s: %w", s, ErrOverwrites)
}

// Get implements Store.
func (s *S3) Get(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	data, _, err := s.get(ctx, name, offset, length)
	return data, err
}

// Read implements Store.
func (s *S3) Read(ctx context.Context, name string) ([]byte, Hold, error) {
	return s.get(ctx, name, 0, 0)
}

func (s *S3) get(ctx context.Context, name string, offset, length int64) ([]byte, Hold, error) {
	ctx, cancel := context.WithTimeout(ctx, transferTimeout)
	defer cancel()
	var options minio.GetObjectOptions
	if length > 0 {
		if err := options.SetRange(offset, offset+length-1); err != nil {
			return nil, Hold{}, s.explain(name, err)
		}
	}
	body, info, _, err := minio.Core{Client: s.client}.GetObject(ctx, s.config.Bucket, s.prefix+name, options)
	if err != nil {
		return nil, Hold{}, s.explain(name, err)
	}
	defer func() { _ = body.Close() }()
	data, err := io.ReadAll(body)
	if err == nil && length > 0 && int64(len(data)) != length {
		err = fmt.Errorf("received %d bytes of a range of %d", len(data), length)
	}
	return data, holdOf(&info), s.explain(name, err)
}

// State implements Store.
func (s *S3) State(ctx context.Context, name string) (State, error) {
	info, err := s.client.StatObject(ctx, s.config.Bucket, s.prefix+name, minio.StatObjectOptions{})
	switch {
	case err != nil:
		return Readable, s.explain(name, err)
	case info.Restore != nil && info.Restore.OngoingRestore:
		return Thawing, nil
	case inArchiveTier(&info), info.Restore == nil && freezes(cmp.Or(info.StorageClass, info.Metadata.Get("X-Amz-Storage-Class"))):
		return Frozen, nil
	}
	return Readable, nil
}

func freezes(class string) bool { return class == "GLACIER" || class == "DEEP_ARCHIVE" }

// inArchiveTier reports whether Intelligent-Tiering has archived the object.
func inArchiveTier(info *minio.ObjectInfo) bool {
	return info.Headers.Get("X-Amz-Archive-Status") != ""
}

// Thaw requests a readable copy at the Standard retrieval tier.
func (s *S3) Thaw(ctx context.Context, name string, days int) error {
	info, err := s.client.StatObject(ctx, s.config.Bucket, s.prefix+name, minio.StatObjectOptions{})
	if err != nil {
		return s.explain(name, err)
	}
	var request minio.RestoreRequest
	if !inArchiveTier(&info) { // Intelligent-Tiering moves the object itself and refuses Days
		request.SetDays(days)
	}
	request.SetGlacierJobParameters(minio.GlacierJobParameters{Tier: minio.TierStandard})
	err = s.client.RestoreObject(ctx, s.config.Bucket, s.prefix+name, "", request)
	if code(err) == "RestoreAlreadyInProgress" {
		return nil
	}
	return s.explain(name, err)
}

// Walk implements Store.
func (s *S3) Walk(ctx context.Context, prefix string, visit func(string, int64)) error {
	return s.explain(prefix, s.list(ctx, prefix, false, func(o *minio.ObjectInfo) { visit(o.Key, o.Size) }))
}

// Versions falls back to the plain listing on servers without versions, such as R2.
func (s *S3) Versions(ctx context.Context, folder string) (all []Version, err error) {
	err = s.list(ctx, folder, true, func(o *minio.ObjectInfo) { all = append(all, Version{o.Key, o.VersionID, o.IsDeleteMarker}) })
	if code(err) == "NotImplemented" {
		return unversioned(ctx, s, folder)
	}
	return all, s.explain(folder, err)
}

func (s *S3) list(ctx context.Context, folder string, versions bool, visit func(*minio.ObjectInfo)) error {
	for o := range s.client.ListObjectsIter(ctx, s.config.Bucket, minio.ListObjectsOptions{Prefix: s.prefix + folder, Recursive: true, WithVersions: versions}) {
		if o.Err != nil {
			return o.Err
		}
		o.Key = strings.TrimPrefix(o.Key, s.prefix)
		visit(&o)
	}
	return ctx.Err() // the iterator ends silently when ctx does
}

// Delete implements Store.
func (s *S3) Delete(ctx context.Context, v Version) error {
	return s.explain(v.Name, s.client.RemoveObject(ctx, s.config.Bucket, s.prefix+v.Name, minio.RemoveObjectOptions{VersionID: v.ID}))
}

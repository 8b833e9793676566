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
)

// S3Config locates a bucket.
type S3Config struct {
	Endpoint, Bucket, Prefix, Region string
	StorageClass                     string
	ObjectLock                       string // governance or compliance; anything else sets no retention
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
)

// NewS3 does not connect.
func NewS3(c *S3Config) (*S3, error) {
	u, err := url.Parse(cmp.Or(c.Endpoint, "https://s3.amazonaws.com"))
	if err != nil {
		return nil, fmt.Errorf("archive.s3.endpoint: %w", err)
	}
	client, err := minio.New(u.Host, &minio.Options{Creds: credentialsOf(c), Secure: u.Scheme == "https", Region: c.Region, MaxRetries: attempts})
	if err != nil {
		return nil, fmt.Errorf("archive.s3.endpoint: %w", err)
	}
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
		options.StorageClass = s.config.StorageClass
	}
	if mode := minio.RetentionMode(strings.ToUpper(s.config.ObjectLock)); mode.IsValid() && time.Until(o.RetainUntil) > transferTimeout {
		options.Mode, options.RetainUntilDate = mode, o.RetainUntil.UTC()
	}
	_, err := s.client.PutObject(ctx, s.config.Bucket, s.prefix+name, bytes.NewReader(data), int64(len(data)), options)
	return s.explain(name, err)
}

// Get implements Store.
func (s *S3) Get(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, transferTimeout)
	defer cancel()
	var options minio.GetObjectOptions
	if length > 0 {
		if err := options.SetRange(offset, offset+length-1); err != nil {
			return nil, s.explain(name, err)
		}
	}
	body, _, _, err := minio.Core{Client: s.client}.GetObject(ctx, s.config.Bucket, s.prefix+name, options)
	if err != nil {
		return nil, s.explain(name, err)
	}
	defer func() { _ = body.Close() }()
	data, err := io.ReadAll(body)
	if err == nil && length > 0 && int64(len(data)) != length {
		err = fmt.Errorf("received %d bytes of a range of %d", len(data), length)
	}
	return data, s.explain(name, err)
}

// State implements Store.
func (s *S3) State(ctx context.Context, name string) (State, error) {
	info, err := s.client.StatObject(ctx, s.config.Bucket, s.prefix+name, minio.StatObjectOptions{})
	switch {
	case err != nil:
		return Readable, s.explain(name, err)
	case info.Restore != nil && info.Restore.OngoingRestore:
		return Thawing, nil
	case info.Restore == nil && freezes(cmp.Or(info.StorageClass, info.Metadata.Get("X-Amz-Storage-Class"))):
		return Frozen, nil
	}
	return Readable, nil
}

func freezes(class string) bool { return class == "GLACIER" || class == "DEEP_ARCHIVE" }

// Thaw requests a temporary readable copy at the Standard retrieval tier.
func (s *S3) Thaw(ctx context.Context, name string, days int) error {
	var request minio.RestoreRequest
	request.SetDays(days)
	request.SetGlacierJobParameters(minio.GlacierJobParameters{Tier: minio.TierStandard})
	err := s.client.RestoreObject(ctx, s.config.Bucket, s.prefix+name, "", request)
	if code(err) == "RestoreAlreadyInProgress" {
		return nil
	}
	return s.explain(name, err)
}

// List implements Store.
func (s *S3) List(ctx context.Context, folder string) ([]string, error) {
	versions, err := s.list(ctx, folder, false)
	names := make([]string, len(versions))
	for i, v := range versions {
		names[i] = v.Name
	}
	return names, err
}

// Versions implements Store.
func (s *S3) Versions(ctx context.Context, folder string) ([]Version, error) {
	return s.list(ctx, folder, true)
}

func (s *S3) list(ctx context.Context, folder string, versions bool) (all []Version, err error) {
	for o := range s.client.ListObjectsIter(ctx, s.config.Bucket, minio.ListObjectsOptions{Prefix: s.prefix + folder, Recursive: true, WithVersions: versions}) {
		if o.Err != nil {
			return nil, s.explain(folder, o.Err)
		}
		all = append(all, Version{strings.TrimPrefix(o.Key, s.prefix), o.VersionID, o.IsDeleteMarker})
	}
	return all, ctx.Err() // the iterator ends silently when ctx does
}

// Hold implements Store.
func (s *S3) Hold(ctx context.Context, v Version) (h Hold, err error) {
	if v.Marker {
		return h, nil
	}
	info, err := s.client.StatObject(ctx, s.config.Bucket, s.prefix+v.Name, minio.StatObjectOptions{VersionID: v.ID})
	if err != nil {
		return h, s.explain(v.Name, err)
	}
	h.Legal = info.Metadata.Get("X-Amz-Object-Lock-Legal-Hold") == "ON"
	if until, err := time.Parse(time.RFC3339, info.Metadata.Get("X-Amz-Object-Lock-Retain-Until-Date")); err == nil && until.After(time.Now()) {
		h.Until = until
	}
	return h, nil
}

// Delete implements Store.
func (s *S3) Delete(ctx context.Context, v Version) error {
	return s.explain(v.Name, s.client.RemoveObject(ctx, s.config.Bucket, s.prefix+v.Name, minio.RemoveObjectOptions{VersionID: v.ID}))
}

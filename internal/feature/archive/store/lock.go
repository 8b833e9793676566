package store

import (
	"context"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
)

// LockMode implements Store.
func (s *S3) LockMode() string {
	if mode := minio.RetentionMode(strings.ToUpper(s.config.ObjectLock)); mode.IsValid() {
		return string(mode)
	}
	return ""
}

// Hold implements Store.
func (s *S3) Hold(ctx context.Context, v Version) (Hold, error) {
	if v.Marker {
		return Hold{}, nil
	}
	info, err := s.client.StatObject(ctx, s.config.Bucket, s.prefix+v.Name, minio.StatObjectOptions{VersionID: v.ID})
	return holdOf(&info), s.explain(v.Name, err)
}

func holdOf(info *minio.ObjectInfo) Hold {
	h := Hold{Legal: info.Metadata.Get("X-Amz-Object-Lock-Legal-Hold") == "ON", Expires: info.Expiration}
	if until, err := time.Parse(time.RFC3339, info.Metadata.Get("X-Amz-Object-Lock-Retain-Until-Date")); err == nil && until.After(time.Now()) {
		h.Until, h.Mode = until, info.Metadata.Get("X-Amz-Object-Lock-Mode")
	}
	return h
}

// Retain implements Store.
func (s *S3) Retain(ctx context.Context, name, mode string, until time.Time) error {
	return s.explain(name, s.client.PutObjectRetention(ctx, s.config.Bucket, s.prefix+name,
		minio.PutObjectRetentionOptions{Mode: new(minio.RetentionMode(mode)), RetainUntilDate: new(until.UTC())}))
}

// SetLegalHold implements Store.
func (s *S3) SetLegalHold(ctx context.Context, v Version, on bool) error {
	if v.Marker {
		return nil
	}
	status := minio.LegalHoldDisabled
	if on {
		status = minio.LegalHoldEnabled
	}
	err := s.client.PutObjectLegalHold(ctx, s.config.Bucket, s.prefix+v.Name, minio.PutObjectLegalHoldOptions{VersionID: v.ID, Status: &status})
	if code(err) == "NotImplemented" || code(err) == "InvalidRequest" && s.LockMode() == "" { // the answer of a bucket without Object Lock
		return ErrNoLock
	}
	return s.explain(v.Name, err)
}

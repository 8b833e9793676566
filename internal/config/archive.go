package config

import (
	"errors"
	"net/url"
	"os"
	"strings"
	"time"

	"dedupledger/internal/base/connect"
	"dedupledger/internal/base/setting"
)

// DefaultArchiveDir is the archive if it exists and no other is configured.
const DefaultArchiveDir = "/var/lib/dedup/archive"

// Archive configures where old months go.
type Archive struct {
	Enabled        bool // run in the background
	Dir            string
	AllowEphemeral bool
	S3             S3
	Keep           time.Duration
	PostgresURL    setting.Secret
}

// S3 locates the archive's bucket.
type S3 struct {
	Endpoint, Bucket, Prefix, Region string
	StorageClass, ObjectLock         string
	Encryption, KMSKeyID             string
	AccessKey, SecretKey             connect.Password
}

// Configured reports whether there is a place to archive to.
func (a *Archive) Configured() bool { return a.Dir != "" || a.S3.Bucket != "" }

// defaultTo never creates dir: a command run on a laptop would move production's months there.
func (a *Archive) defaultTo(dir string) {
	if info, err := os.Stat(dir); err == nil && info.IsDir() && !a.Configured() {
		a.Dir = dir
	}
}

// ForArchiving returns the configuration with archive.postgres_url in place of postgres.url.
func (c *Config) ForArchiving() *Config {
	owner := *c
	if !c.Archive.PostgresURL.Empty() {
		owner.Postgres.URL, owner.Postgres.Password = c.Archive.PostgresURL, connect.Password{}
		ownLogin := hasPassword(c.Archive.PostgresURL) || strings.Contains(c.Archive.PostgresURL.Reveal(), "passfile=")
		owner.Postgres.AWSIAM = c.Postgres.AWSIAM && !ownLogin
	}
	return &owner
}

func (a *Archive) keys() []key {
	return []key{
		flag("archive.enabled", &a.Enabled, "false"),
		text("archive.dir", &a.Dir, "", anything),
		flag("archive.allow_ephemeral", &a.AllowEphemeral, "false"),
		text("archive.s3.endpoint", &a.S3.Endpoint, "", s3Endpoint),
		text("archive.s3.bucket", &a.S3.Bucket, "", bucketName),
		text("archive.s3.prefix", &a.S3.Prefix, "dedup", anything),
		text("archive.s3.region", &a.S3.Region, "", anything),
		text("archive.s3.storage_class", &a.S3.StorageClass, "STANDARD_IA", storageClass),
		choice("archive.s3.object_lock", &a.S3.ObjectLock, "none", "none", "governance", "compliance"),
		choice("archive.s3.encryption", &a.S3.Encryption, "none", "none", "AES256", "aws:kms"),
		text("archive.s3.kms_key_id", &a.S3.KMSKeyID, "", anything),
		text("archive.s3.access_key_file", &a.S3.AccessKey.File, "", anything),
		text("archive.s3.secret_key_file", &a.S3.SecretKey.File, "", anything),
		duration("archive.keep", &a.Keep, "10y", setting.Day, 100*setting.Year),
		secret("archive.postgres_url", &a.PostgresURL, postgresURL),
	}
}

func s3Endpoint(s string) error {
	u, err := url.Parse(s)
	if s != "" && (err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || strings.TrimSuffix(s, "/") != u.Scheme+"://"+u.Host) {
		return errors.New("write a URL without a path, such as https://s3.example.com")
	}
	return nil
}

func bucketName(s string) error {
	if strings.ContainsAny(s, "/ ") {
		return errors.New("write only the bucket's name; a folder goes in archive.s3.prefix")
	}
	return nil
}

func storageClass(s string) error {
	if s == "GLACIER" || s == "DEEP_ARCHIVE" {
		return errors.New("files must be read back before a month is dropped; use a lifecycle rule to move them there later")
	}
	return nil
}

func (l *loader) checkArchive() {
	const bucket, access, secret = "archive.s3.bucket", "archive.s3.access_key_file", "archive.s3.secret_key_file" //nolint:gosec // names of settings
	l.config.Archive.defaultTo(DefaultArchiveDir)
	switch a := &l.config.Archive; {
	case !l.ok(bucket):
	case a.Enabled && !a.Configured():
		l.report("archive.enabled", bucket, "true", "needs archive.s3.bucket or archive.dir")
	case a.Dir != "" && a.S3.Bucket != "":
		l.report("archive.dir", bucket, a.Dir, "conflicts with archive.s3.bucket; set only one")
	case a.S3.Bucket == "" && a.S3.ObjectLock != "none":
		l.report("archive.s3.object_lock", bucket, a.S3.ObjectLock, "needs archive.s3.bucket")
	case a.S3.Bucket == "" && a.S3.Encryption != "none" && l.ok("archive.s3.encryption"):
		l.report("archive.s3.encryption", bucket, a.S3.Encryption, "needs archive.s3.bucket")
	case a.S3.KMSKeyID != "" && a.S3.Encryption != "aws:kms":
		l.report("archive.s3.kms_key_id", "archive.s3.encryption", a.S3.KMSKeyID, "needs archive.s3.encryption: aws:kms")
	case (a.S3.AccessKey.File == "") != (a.S3.SecretKey.File == ""):
		l.report(access, secret, "", "must be set together with "+secret)
	}
}

package config_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/config"
)

func TestArchiveSettingsAreChecked(t *testing.T) {
	t.Parallel()
	for settings, want := range map[string]string{
		"ENABLED=true":                    "needs archive.s3.bucket or archive.dir",
		"DIR=a S3_BUCKET=b":               "set only one",
		"DIR=a S3_OBJECT_LOCK=compliance": "needs archive.s3.bucket",
		"S3_BUCKET=s3://audit/dedup":      "only the bucket's name",
		"S3_ENDPOINT=127.0.0.1:9000":      "write a URL",
		"S3_STORAGE_CLASS=GLACIER":        "lifecycle rule",
		"DIR=a S3_ENCRYPTION=AES256":      "needs archive.s3.bucket",
		"S3_BUCKET=b S3_KMS_KEY_ID=k":     "needs archive.s3.encryption",
		"S3_SECRET_KEY_FILE=secret":       "must be set together",
	} {
		environ := []string{"DEDUP_POSTGRES_URL=postgres://127.0.0.1/dedup"}
		for s := range strings.FieldsSeq(settings) {
			environ = append(environ, "DEDUP_ARCHIVE_"+s)
		}
		_, _, err := config.Load("", environ, "postgres.url")
		require.ErrorContains(t, err, want)
	}
}

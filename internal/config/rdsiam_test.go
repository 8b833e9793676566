package config_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/config"
)

// Loading asks for no AWS credentials.
func TestAWSIAMSettings(t *testing.T) {
	t.Parallel()
	load := func(variables string) (*config.Config, error) {
		environ := strings.Fields("DEDUP_POSTGRES_AWS_IAM=true DEDUP_POSTGRES_URL=postgres://app@db/d?sslmode=require " + variables)
		c, _, err := config.Load("", environ, "postgres.url")
		return c, err
	}
	for variable, want := range map[string]string{
		"DEDUP_POSTGRES_URL=postgres://app@db/d":                        "needs sslmode",
		"DEDUP_POSTGRES_URL=postgres://app@a,b/d?sslmode=require":       "exactly one host",
		"DEDUP_POSTGRES_URL=postgres://db/d?sslmode=require":            "needs a user",
		"DEDUP_POSTGRES_URL=postgres://app:secret@db/d?sslmode=require": "set only one",
		"DEDUP_POSTGRES_SEARCH_URL=postgres://app@replica/d":            "postgres.search_url: with postgres.aws_iam",
		"DEDUP_ARCHIVE_POSTGRES_URL=postgres://owner@db/d":              "archive.postgres_url: with postgres.aws_iam",
	} {
		_, err := load(variable)
		require.ErrorContains(t, err, want)
	}

	c, err := load("DEDUP_POSTGRES_SEARCH_URL=postgres://app:own@replica/d DEDUP_ARCHIVE_POSTGRES_URL=postgres://owner@db/d?passfile=own")
	require.NoError(t, err)
	require.NotNil(t, c.Postgres.PasswordSource())
	require.Nil(t, c.Postgres.Search().PasswordSource())
	require.Nil(t, c.ForArchiving().Postgres.PasswordSource())
}

// With keys in the environment, signing contacts nobody.
func TestIAMTokensForCustomHostNames(t *testing.T) {
	for name, value := range map[string]string{"AWS_ACCESS_KEY_ID": "KEY", "AWS_SECRET_ACCESS_KEY": "secret", "AWS_EC2_METADATA_DISABLED": "true"} {
		t.Setenv(name, value)
	}
	load := func(settings string) (*config.Config, error) {
		file := filepath.Join(t.TempDir(), "dedup.yaml")
		const urls = `url: "postgres://app@db.example:5433/d?sslmode=require", search_url: "postgres://app@localhost:15432/d?sslmode=require"`
		require.NoError(t, os.WriteFile(file, []byte("postgres: {"+urls+", "+settings+"}"), 0o600))
		c, _, err := config.Load(file, nil, "postgres.url")
		return c, err
	}
	c, err := load(`aws_iam: true, aws_iam_hosts: {db.example: a.c1.eu-west-1.rds.amazonaws.com, localhost: "b.c1.eu-north-1.rds.amazonaws.com:5432"}`)
	require.NoError(t, err)
	for want, p := range map[string]config.Postgres{`^a\.c1\S+com:5433\b.*eu-west-1%2Frds-db`: c.Postgres, `^b\.c1\S+com:5432\b.*eu-north-1%2Frds-db`: c.Postgres.Search()} {
		token, err := p.PasswordSource()()
		require.NoError(t, err)
		require.Regexp(t, want, token)
	}
	for settings, want := range map[string]string{
		`aws_iam_hosts: {db.example: a}`:                          "needs postgres.aws_iam",
		`aws_iam: true, aws_iam_hosts: {db.example: "https://a"}`: "as host or host:port",
		`aws_iam: true, aws_iam_hosts: {"db.example:5433": a}`:    "without port",
	} {
		_, err := load(settings)
		require.ErrorContains(t, err, want)
	}
}

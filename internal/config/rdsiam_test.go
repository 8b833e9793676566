package config_test

import (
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

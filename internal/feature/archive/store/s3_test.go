package store

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Presigning computes the host without sending anything.
func TestDualStackOnlyIfConfigured(t *testing.T) {
	t.Parallel()
	for endpoint, host := range map[string]string{
		"":                                      "audit.s3.eu-central-1.amazonaws.com",
		"https://s3.eu-central-1.amazonaws.com": "audit.s3.eu-central-1.amazonaws.com",
		"https://s3.dualstack.eu-central-1.amazonaws.com": "audit.s3.dualstack.eu-central-1.amazonaws.com",
	} {
		s, err := NewS3(&S3Config{Endpoint: endpoint, Bucket: "audit", Region: "eu-central-1", Keys: func() (string, string, error) { return "a", "s", nil }})
		require.NoError(t, err)
		u, err := s.client.PresignedGetObject(t.Context(), "audit", "x", time.Minute, nil)
		require.NoError(t, err)
		require.Equal(t, host, u.Host)
	}
}

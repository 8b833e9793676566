package awscreds

import (
	"net/url"
	"testing"

	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/stretchr/testify/require"
)

// The endpoints are only signed, never contacted.
func TestRDSTokenRegion(t *testing.T) {
	isolate(t, "", "")
	static := credentials.NewStaticV4("KEY", "hunter2", "session")
	_, err := RDSToken(t.Context(), static, "db.example:5432", "app")
	require.ErrorContains(t, err, "AWS_REGION")

	t.Setenv("AWS_REGION", "eu-north-1")
	for endpoint, region := range map[string]string{
		"db.example:5432": "eu-north-1",
		"my-db-1.proxy-c1.eu-west-1.rds.amazonaws.com:5432":  "eu-west-1",
		"db.cluster-c1.us-gov-west-1.rds.amazonaws.com:5433": "us-gov-west-1",
		"db.c1.rds.cn-north-1.amazonaws.com.cn:5432":         "cn-north-1",
	} {
		token, err := RDSToken(t.Context(), static, endpoint, "app")
		require.NoError(t, err)
		u, err := url.Parse("https://" + token)
		require.NoError(t, err)
		require.Equal(t, endpoint, u.Host)
		require.Contains(t, u.Query().Get("X-Amz-Credential"), "/"+region+"/rds-db/")
		require.Equal(t, "session", u.Query().Get("X-Amz-Security-Token"))
	}
}

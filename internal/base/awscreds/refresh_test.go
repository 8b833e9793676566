package awscreds

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/stretchr/testify/require"
)

// flakyRole answers without a network, with credentials that last an hour.
type flakyRole struct {
	down     bool
	requests int
}

func (f *flakyRole) RoundTrip(*http.Request) (*http.Response, error) {
	f.requests++
	if f.down {
		return nil, io.ErrUnexpectedEOF
	}
	body := fmt.Sprintf(`{"AccessKeyId": "key%d", "SecretAccessKey": "hunter2", "Expiration": %q}`, f.requests, time.Now().Add(time.Hour).Format(time.RFC3339))
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(body))}, nil
}

func TestFailedRefreshKeepsValidCredentials(t *testing.T) {
	isolate(t, "CONTAINER_CREDENTIALS_FULL_URI=@/container", "")
	synctest.Test(t, func(t *testing.T) {
		role, c := &flakyRole{}, New()
		get := func() string {
			v, err := c.GetWithContext(&credentials.CredContext{Client: &http.Client{Transport: role}})
			if err != nil {
				return err.Error()
			}
			return v.AccessKeyID
		}
		require.Equal(t, "key1", get())

		role.down = true
		<-time.After(50 * time.Minute)
		require.Equal(t, "key1", get())
		require.Equal(t, "key1", get())
		require.Equal(t, 2, role.requests, "a failed refresh is not repeated for each caller")

		role.down = false
		<-time.After(time.Minute)
		require.Equal(t, "key3", get())

		role.down = true
		<-time.After(time.Hour - time.Second)
		require.Equal(t, "key3", get())
		<-time.After(time.Second)
		require.Contains(t, get(), "unexpected EOF")
	})
}

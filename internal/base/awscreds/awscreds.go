// Package awscreds finds AWS credentials in the standard places.
package awscreds

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

// roleTimeout bounds the request for a role. Outside AWS it often gets no reply.
const roleTimeout = 10 * time.Second

// retryInterval spaces the attempts to refresh credentials that are still valid.
const retryInterval = 30 * time.Second

// New returns credentials from the environment variables, the shared files, or a web
// identity, container or instance role, in that order. They are fetched on first use and
// renewed before they expire.
func New() *credentials.Credentials { return credentials.New(&chain{}) }

// chain replaces the library's, which discards errors: a mistyped profile would select
// the instance role, and missing credentials would send unsigned requests.
type chain struct {
	current credentials.Provider
	last    credentials.Value
	retryAt time.Time // after a failed refresh
}

func (c *chain) IsExpired() bool {
	if c.current != nil {
		return c.current.IsExpired()
	}
	return !time.Now().Before(c.retryAt) || !c.lastIsValid()
}

func (c *chain) lastIsValid() bool { return time.Now().Before(c.last.Expiration) }

func (c *chain) Retrieve() (credentials.Value, error) {
	return c.RetrieveWithCredContext(&credentials.CredContext{})
}

// RetrieveWithCredContext survives a failed refresh: roles are renewed well before they expire.
func (c *chain) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	v, err := c.find(cc)
	switch {
	case err == nil:
		c.last = v
	case c.lastIsValid():
		c.retryAt = time.Now().Add(retryInterval)
		return c.last, nil
	}
	return v, err
}

func (c *chain) find(cc *credentials.CredContext) (credentials.Value, error) {
	c.current = nil
	v, err := c.try(&credentials.EnvAWS{}, cc)
	if err == nil {
		return v, nil
	}
	if v.AccessKeyID != "" || v.SecretAccessKey != "" {
		return credentials.Value{}, errors.New("set both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or neither")
	}
	v, fileErr := c.trySharedFiles(cc)
	if fileErr == nil {
		return v, nil
	}
	if profile := os.Getenv("AWS_PROFILE"); profile != "" {
		return v, fmt.Errorf("AWS_PROFILE %q: %w", profile, fileErr)
	}
	if v, err = c.tryRole(*cc); err != nil {
		return v, fmt.Errorf("found no AWS credentials: AWS_ACCESS_KEY_ID is not set; shared files: %w; role: %w", fileErr, err)
	}
	return v, nil
}

func (c *chain) try(p credentials.Provider, cc *credentials.CredContext) (credentials.Value, error) {
	v, err := p.RetrieveWithCredContext(cc)
	if err != nil || v.AccessKeyID == "" || v.SecretAccessKey == "" {
		return v, cmp.Or(err, errors.New("no access key"))
	}
	c.current = p
	return v, nil
}

// trySharedFiles cuts an error's detail, because the parser quotes a malformed line, which
// may hold the secret key.
func (c *chain) trySharedFiles(cc *credentials.CredContext) (credentials.Value, error) {
	v, err := c.try(&credentials.FileAWSCredentials{}, cc)
	if err == nil || errors.As(err, new(*os.PathError)) || errors.As(err, new(*exec.Error)) {
		return v, err
	}
	summary, _, _ := strings.Cut(err.Error(), ": ")
	summary, _, _ = strings.Cut(summary, " from ")
	return v, errors.New(summary)
}

func (c *chain) tryRole(cc credentials.CredContext) (credentials.Value, error) {
	role := &credentials.IAM{}
	role.EKSIdentity.RoleSessionName = "dedup-ledger" // MSK refuses a reauthentication under another name
	switch {
	case os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE") != "":
		role.Endpoint = os.Getenv("AWS_ENDPOINT_URL_STS")
	case os.Getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") != "", os.Getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI") != "":
		// The library reads the endpoint from these.
	case strings.EqualFold(os.Getenv("AWS_EC2_METADATA_DISABLED"), "true"):
		return credentials.Value{}, errors.New("AWS_EC2_METADATA_DISABLED is set")
	default:
		role.Endpoint = strings.TrimSuffix(os.Getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT"), "/")
	}
	ctx, cancel := context.WithTimeout(cmp.Or(cc.Context, context.Background()), roleTimeout)
	defer cancel()
	cc.Context = ctx
	return c.try(role, &cc)
}

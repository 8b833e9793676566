// Package awscreds finds AWS credentials in the standard places.
package awscreds

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

const (
	// roleTimeout bounds the request for a role. Outside AWS it often gets no reply.
	roleTimeout = 10 * time.Second
	// renewEarly is how long before their end a role's credentials are replaced.
	renewEarly = 5 * time.Minute
	// rereadAfter is how soon a rotated key in the shared files is noticed.
	rereadAfter = time.Minute
	// sessionName is fixed, because MSK refuses a reauthentication under another name.
	sessionName = "dedup-ledger"
)

// New returns the credentials of the AWS SDK's default chain. They are fetched on first use and
// renewed before they expire.
func New() *credentials.Credentials { return credentials.New(&chain{}) }

// chain adapts the SDK to the S3 client.
type chain struct {
	credentials.Expiry
	http config.HTTPClient // nil is the SDK's own
}

func (c *chain) Retrieve() (credentials.Value, error) {
	return c.RetrieveWithCredContext(&credentials.CredContext{})
}

func (c *chain) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	ctx, cancel := context.WithTimeout(cmp.Or(cc.Context, context.Background()), roleTimeout)
	defer cancel()
	cfg, err := config.LoadDefaultConfig(ctx, config.WithHTTPClient(c.http), config.WithDefaultRegion("aws-global"),
		config.WithWebIdentityRoleCredentialOptions(func(o *stscreds.WebIdentityRoleOptions) { o.RoleSessionName = sessionName }),
		config.WithAssumeRoleCredentialOptions(func(o *stscreds.AssumeRoleOptions) { o.RoleSessionName = sessionName }))
	if err != nil {
		return credentials.Value{}, fmt.Errorf("reading the AWS configuration: %w", err)
	}
	found, err := cfg.Credentials.Retrieve(ctx)
	if err != nil {
		return credentials.Value{}, fmt.Errorf("found no AWS credentials in the environment, the shared files or a role: %w", err)
	}

	if found.CanExpire {
		c.SetExpiration(found.Expires, renewEarly)
	} else {
		c.SetExpiration(time.Now().Add(rereadAfter), 0)
	}
	return credentials.Value{AccessKeyID: found.AccessKeyID, SecretAccessKey: found.SecretAccessKey, SessionToken: found.SessionToken}, nil
}

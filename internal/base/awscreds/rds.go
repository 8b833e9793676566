package awscreds

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/feature/rds/auth"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

// rdsHost matches RDS endpoints. Older ones in China have the region after rds.
var rdsHost = regexp.MustCompile(`\.([a-z]+(?:-[a-z]+)+-\d+)\.(?:rds\.)?amazonaws\.com(?:\.cn)?\.?:\d+$`)

// RDSToken returns the password of user at endpoint (host:port) for IAM database
// authentication. It is valid for 15 minutes. The region comes from the host name, or else
// from AWS_REGION.
func RDSToken(ctx context.Context, source *credentials.Credentials, endpoint, user string) (string, error) {
	region := cmp.Or(os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION"))
	if found := rdsHost.FindStringSubmatch(endpoint); found != nil {
		region = found[1]
	}
	if region == "" {
		return "", errors.New("the host name has no region: set AWS_REGION")
	}
	v, err := source.GetWithContext(&credentials.CredContext{Context: ctx})
	if err != nil {
		return "", err
	}
	token, err := auth.BuildAuthToken(ctx, endpoint, region, user, aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
		return aws.Credentials{AccessKeyID: v.AccessKeyID, SecretAccessKey: v.SecretAccessKey, SessionToken: v.SessionToken}, nil
	}))
	if err != nil {
		return "", fmt.Errorf("signing the token: %w", err)
	}
	return token, nil
}

package clients

import (
	"context"

	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/aws"

	"dedupledger/internal/base/awscreds"
	"dedupledger/internal/config"
)

// mskIAM signs with the configured key pair, or else with the AWS credential chain.
func mskIAM(s config.SASL) sasl.Mechanism {
	if s.Username != "" {
		return aws.ManagedStreamingIAM(func(context.Context) (aws.Auth, error) {
			secret, err := s.Password.Reveal()
			return aws.Auth{AccessKey: s.Username, SecretKey: secret}, err
		})
	}
	return mskIAMFrom(awscreds.New())
}

func mskIAMFrom(source *credentials.Credentials) sasl.Mechanism {
	return aws.ManagedStreamingIAM(func(ctx context.Context) (aws.Auth, error) {
		ctx, cancel := context.WithTimeout(ctx, kafkaDial)
		defer cancel()
		v, err := source.GetWithContext(&credentials.CredContext{Context: ctx})
		if err != nil {
			return aws.Auth{}, noCredentials("AWS_MSK_IAM needs AWS credentials", err, true)
		}
		return aws.Auth{AccessKey: v.AccessKeyID, SecretKey: v.SecretAccessKey, SessionToken: v.SessionToken}, nil
	})
}

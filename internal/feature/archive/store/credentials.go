package store

import (
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"dedupledger/internal/base/awscreds"
)

// credentialsOf never falls back from configured keys to the chain.
func credentialsOf(c *S3Config) *credentials.Credentials {
	if c.Keys != nil {
		return credentials.New(&rotatingKeys{read: c.Keys})
	}
	return awscreds.New()
}

// rotatingKeys rereads the key pair every minute.
type rotatingKeys struct {
	credentials.Expiry
	read func() (access, secret string, err error)
}

func (k *rotatingKeys) Retrieve() (credentials.Value, error) {
	access, secret, err := k.read()
	if err == nil {
		k.SetExpiration(time.Now().Add(time.Minute), 0)
	}
	return credentials.Value{AccessKeyID: access, SecretAccessKey: secret, SignerType: credentials.SignatureV4}, err
}

func (k *rotatingKeys) RetrieveWithCredContext(*credentials.CredContext) (credentials.Value, error) {
	return k.Retrieve()
}

package clients

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strings"
	"time"

	"github.com/sethvargo/go-retry"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"dedupledger/internal/base/connect"
	"dedupledger/internal/config"
	"dedupledger/internal/core/acl"
)

const kafkaDial = 10 * time.Second

// After a broker fails, a client must find the new leaders and then the new
// coordinator. With franz-go's defaults each step can add 5 s. These limits match
// Kafka's own clients (KIP-580).
const (
	retryMin    = 100 * time.Millisecond
	retryMax    = time.Second
	metadataAge = time.Second // minimum time between metadata refreshes
	// OffsetFetch and DescribeGroups go to a dead coordinator until the next refresh, which is 5 minutes by default.
	metadataMaxAge = 20 * time.Second
	// maxRetries is high enough that the client's 30 s retry timeout ends a request first.
	maxRetries = 100
)

// retryAfter returns the wait before retry n. Jitter only shortens it, so the cap
// holds.
func retryAfter(n int) time.Duration {
	backoff := retry.WithCappedDuration(retryMax, retry.NewExponential(retryMin))
	pause, _ := backoff(uint64(max(n-1, 0)))
	return pause - rand.N(pause/5) //nolint:gosec // jitter
}

// KafkaOptions sets brokers, TLS and SASL. Secret files are read for each connection.
func KafkaOptions(k config.Kafka) []kgo.Opt {
	d := &net.Dialer{Timeout: kafkaDial}
	opts := []kgo.Opt{
		kgo.SeedBrokers(k.Brokers...),
		kgo.WithHooks(newSeedWatch(k.Brokers)),
		kgo.MetadataMinAge(metadataAge),
		kgo.MetadataMaxAge(metadataMaxAge),
		kgo.RetryBackoffFn(retryAfter),
		kgo.RequestRetries(maxRetries),
		kgo.Dialer(func(ctx context.Context, network, addr string) (net.Conn, error) {
			conn, err := k.TLS.Dial(ctx, d, network, addr)
			if err != nil {
				return nil, err
			}
			// Jitter keeps connections opened together from expiring together.
			return connect.NewAging(conn, k.ConnectionLifetime-rand.N(k.ConnectionLifetime/10), time.Now), nil //nolint:gosec // jitter
		}),
	}
	if k.SASL.Mechanism != "" {
		opts = append(opts, kgo.SASL(mechanism(k.SASL)))
	}
	return opts
}

// mechanism reads the password for each authentication, repeated ones (KIP-368)
// included.
func mechanism(s config.SASL) sasl.Mechanism {
	switch s.Mechanism {
	case config.Plain:
		return plain.Plain(func(context.Context) (plain.Auth, error) {
			password, err := s.Password.Reveal()
			return plain.Auth{User: s.Username, Pass: password}, err
		})
	case config.OAuthBearer:
		return &bearer{SASL: s, now: time.Now}
	case config.MSKIAM:
		return mskIAM(s)
	case config.ScramSHA256:
		return scram.Sha256(scramAuth(s))
	default:
		return scram.Sha512(scramAuth(s))
	}
}

func scramAuth(s config.SASL) func(context.Context) (scram.Auth, error) {
	return func(context.Context) (scram.Auth, error) {
		password, err := s.Password.Reveal()
		return scram.Auth{User: s.Username, Pass: password}, err
	}
}

// ExplainKafka adds the cause and fix to a Kafka connection error.
func ExplainKafka(k config.Kafka, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, kerr.SaslAuthenticationFailed) && k.SASL.Mechanism == config.OAuthBearer:
		return &connect.Refusal{Sentence: "Kafka refuses the OAUTHBEARER token: check its expiry, issuer, audience and scope, and kafka.sasl.extensions", Err: err}
	case errors.Is(err, kerr.SaslAuthenticationFailed) && k.SASL.Mechanism == config.MSKIAM:
		return &connect.Refusal{Sentence: "Kafka refuses the AWS_MSK_IAM login: check the AWS credentials, and that their policy allows kafka-cluster:Connect", Err: err}
	case errors.Is(err, kerr.SaslAuthenticationFailed):
		return &connect.Refusal{Sentence: fmt.Sprintf("Kafka refuses the login of %q by %s: check kafka.sasl.username and its password (kafka.sasl.password_file)",
			k.SASL.Username, k.SASL.Mechanism), Err: err}
	case errors.Is(err, kerr.UnsupportedSaslMechanism):
		return &connect.Refusal{Sentence: fmt.Sprintf("Kafka does not offer %s on this port: set kafka.sasl.mechanism to one that it does", k.SASL.Mechanism), Err: err}
	case errors.Is(err, kerr.IllegalSaslState):
		return &connect.Refusal{Sentence: "Kafka expects a different SASL mechanism, or none, on this port: check kafka.sasl.mechanism and the port in kafka.brokers", Err: err}
	}
	return connect.Service{
		Name: "Kafka", TLS: k.TLS, Switch: "kafka.tls.enabled", CA: "kafka.tls.ca_file",
		Cert: "kafka.tls.cert_file", ServerName: "kafka.tls.server_name",
	}.Explain(err)
}

// Principal identifies the client in commands that grant ACLs.
func Principal(k config.Kafka) acl.Principal {
	return acl.Principal{Name: k.Principal(), Bootstrap: strings.Join(k.Brokers, ",")}
}

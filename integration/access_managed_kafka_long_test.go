//go:build long

package integration

import (
	"context"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/devservices"
)

// TestManagedKafka runs on a broker with OAUTHBEARER and a topic policy.
func TestManagedKafka(t *testing.T) {
	t.Parallel()
	s := &secured{authority: newAuthority(t, "services"), dir: t.TempDir(), passwords: map[string]string{"kafka": "kafka-secret"}}
	s.write(t, "ca.crt", s.authority.PEM)
	var err error
	s.kafka, err = shared.services.StartSecureKafka(t.Context(), devservices.KafkaSecurity{
		Certificate: s.server(t), SuperUsers: []string{secureUser}, Reauthenticate: time.Hour, // or at the token's expiry
		Plugin: "testdata/ManagedPolicy.java",
		Settings: []string{
			"create.topic.policy.class.name=ManagedPolicy",
			"sasl.enabled.mechanisms=OAUTHBEARER",
			"listener.name.sasl_ssl.oauthbearer.sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required " +
				`unsecuredLoginStringClaim_sub="broker" unsecuredValidatorRequiredScope="kafka";`,
		},
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.kafka.Close()) })
	for name, test := range map[string]func(*testing.T, *secured){"policy": topicPolicy, "token file": tokenFile, "client credentials": clientCredentials} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, s)
		})
	}
}

const fitsPolicy = "DEDUP_TOPICS_MAX_RECORD_BYTES=8128KiB"

func topicPolicy(t *testing.T, s *secured) {
	b := newBundle(t, setup{Kafka: s.kafka.Addr(), Partitions: 1, Unprepared: true})
	for setting, advice := range map[string]string{
		"DEDUP_TOPICS_CREATE_PARTITIONS=21":        "topics.create.partitions",
		"DEDUP_TOPICS_CREATE_CLEAN_RETENTION=100d": "set topics.create.clean_retention to 90d at most",
	} {
		r := b.try(t, []string{setting}, "topics", "ensure", b.raw[0])
		r.requireSentence(t, "POLICY_VIOLATION", advice)
	}
	const lower = "set topics.max_record_bytes to 8128KiB"
	requireFindings(t, b.command(t, nil, "topics", "ensure", b.raw[0], "--dry-run"), "would create "+b.raw[0], "repair: "+lower)
	requireFindings(t, b.command(t, nil, "topics", "ensure", b.raw[0]), "created "+b.raw[0], "repair: "+lower,
		"note "+b.clean[0]+": the cluster refuses max.message.bytes=33619968 (it is 8388608)")
	r := b.try(t, nil, "topics", "check")
	require.Equal(t, 1, r.code)
	require.Contains(t, r.stdout, lower)
	b.command(t, []string{fitsPolicy}, "topics", "check")
}

// unsignedToken is a JWT for Kafka's built-in validator, which checks scope and expiry.
func unsignedToken(scope string, lifetime time.Duration) string {
	encode := base64.RawURLEncoding.EncodeToString
	expiry := float64(time.Now().Add(lifetime).UnixMilli()) / 1000
	return encode([]byte(`{"alg":"none"}`)) + "." + encode(fmt.Appendf(nil, `{"sub":%q,"scope":%q,"exp":%.3f}`, secureUser, scope, expiry)) + "."
}

func (s *secured) oauthEnv(more ...string) []string {
	return slices.Concat(s.kafkaEnv(), []string{fitsPolicy, "DEDUP_KAFKA_SASL_MECHANISM=OAUTHBEARER", "DEDUP_KAFKA_SASL_PASSWORD_FILE="}, more)
}

func tokenFile(t *testing.T, s *secured) {
	b := newBundle(t, setup{Kafka: s.kafka.Addr(), Partitions: 1})
	env := s.oauthEnv("DEDUP_KAFKA_SASL_USERNAME=", "DEDUP_KAFKA_SASL_TOKEN_FILE="+s.file("token"), "DEDUP_KAFKA_SASL_EXTENSIONS=logicalCluster=one")
	s.write(t, "token", []byte(unsignedToken("kafka", -time.Hour)))
	b.requireFailure(t, env, "Kafka refuses the OAUTHBEARER token")
	s.write(t, "token", []byte(unsignedToken("kafka", time.Hour)+"\r\n"))
	b.command(t, env, "topics", "ensure")
	b.command(t, env, "topics", "hanging")
	require.Contains(t, b.try(t, env, "doctor").stdout, "transactions work (tried")
}

// clientCredentials filters before and after the expiry of all tokens issued so far.
func clientCredentials(t *testing.T, s *secured) {
	var lifetime atomic.Int64 // seconds
	lifetime.Store(3600)
	provider := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if id, secret, _ := r.BasicAuth(); id != secureUser || secret != s.passwords["kafka"] {
			w.WriteHeader(http.StatusUnauthorized)
			fmt.Fprint(w, `{"error":"invalid_client"}`)
			return
		}
		seconds := lifetime.Load()
		fmt.Fprintf(w, `{"access_token":%q,"expires_in":%d}`, unsignedToken("kafka", time.Duration(seconds)*time.Second), seconds/2)
	}))
	t.Cleanup(provider.Close)
	s.write(t, "provider.crt", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: provider.Certificate().Raw}))
	b := newBundle(t, setup{Kafka: s.kafka.Addr(), Partitions: 1})
	env := s.oauthEnv("DEDUP_KAFKA_SASL_TOKEN_URL="+provider.URL, "DEDUP_KAFKA_SASL_TOKEN_CA_FILE="+s.file("provider.crt"),
		"DEDUP_KAFKA_SASL_PASSWORD="+s.passwords["kafka"], "DEDUP_PROCESSOR_SESSIONS=1")
	b.requireFailure(t, append(env, "DEDUP_KAFKA_SASL_PASSWORD=wrong"), `refuses client "dedup"`, "invalid_client")
	b.requireFailure(t, append(env, "DEDUP_KAFKA_SASL_TOKEN_CA_FILE="), "is not trusted: check kafka.sasl.token_ca_file")

	const short = 8
	lifetime.Store(short)
	f := b.start(t, 0, env...)
	expired := time.Now().Add(short * time.Second)
	b.produce(t, orders("acme:edifact", 0, 20)...)
	b.check(t)
	until(t, "the first tokens expire", func(context.Context) (bool, error) { return time.Now().After(expired), nil })
	b.produce(t, orders("acme:edifact", 10, 20)...)
	b.check(t)
	f.term(t)
	b.checkStopped(t)
	s.requireNoSecret(t, f)
}

//go:build long

package integration

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/devservices"
)

// TestReauthentication: a broker that demands it (KIP-368) is told the password of
// now, on connections that stay.
func TestReauthentication(t *testing.T) {
	t.Parallel()
	rng := seeded(t)
	s := &secured{authority: newAuthority(t, "services"), dir: t.TempDir(), passwords: map[string]string{"kafka": "kafka-secret-1"}}
	s.write(t, "ca.crt", s.authority.PEM)
	s.write(t, "kafka", []byte(s.passwords["kafka"]))
	var err error
	s.kafka, err = shared.services.StartSecureKafka(t.Context(), devservices.KafkaSecurity{
		Certificate: s.server(t), Users: []devservices.KafkaUser{s.kafkaUser()}, SuperUsers: []string{secureUser}, Reauthenticate: 2 * time.Second,
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.kafka.Close()) })
	b := newBundle(t, setup{Kafka: s.kafka.Addr()})
	f := b.start(t, 0, append(s.kafkaEnv(), "DEDUP_PROCESSOR_BATCH_RECORDS=100")...)
	l := b.startLoad(t, rng, "k", 8)
	l.passMore(t, 300)
	s.passwords["kafka"] = "kafka-secret-2"
	require.NoError(t, s.kafka.SetUser(t.Context(), s.kafkaUser()))
	f.awaitReason(t, "Kafka refuses the login of")
	s.write(t, "kafka", []byte(s.passwords["kafka"]))
	f.awaitReady(t)
	l.passMore(t, 300)
	l.end(t)
	b.check(t)
	f.term(t)
	b.checkStopped(t)
}

package outbox_test

import (
	"bytes"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/integration/testbed"
	"dedupledger/outbox"
)

func files(t *testing.T, dir string) (names []string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	require.NoError(t, err)
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

func TestOneRelayServesEachPartnersDestination(t *testing.T) {
	t.Parallel()
	posted := make(chan string, 4)
	url := serve(t, func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		posted <- r.Header.Get("Authorization") + " " + string(body)
	})
	dir, topic := t.TempDir(), bed.Topic(t, nil)
	f, keys := setup(t), map[string]string{}
	for partner, to := range map[string]outbox.Destination{"web": {URL: url}, "file": {Dir: dir, Suffix: ".edi"}, "kafka": {Topic: topic, Scope: "a:b"}, "none": {}} {
		require.NoError(t, outbox.SetAgreement(t.Context(), f.pool, outbox.Agreement{Partner: partner, Destination: to}))
		keys[partner] = f.put(partner, "for "+partner)
	}
	var log bytes.Buffer
	router := &outbox.Router{Kafka: bed.Kafka(t), Header: func(partner string) (http.Header, error) { return http.Header{"Authorization": {partner}}, nil }}
	require.NoError(t, f.relayTo(outbox.RelayConfig{Logger: slog.New(slog.NewTextHandler(&log, nil))}, router).Drain(t.Context()))

	require.Equal(t, map[string]int{"sent": 3, "pending": 1}, f.statuses())
	require.Equal(t, "web for web", <-posted)
	require.Equal(t, []string{"file+" + keys["file"] + ".edi"}, files(t, dir))
	record := bed.Records(t, topic)[0]
	require.Equal(t, "a:b for kafka", string(record.Key)+" "+string(record.Value))
	require.Regexp(t, "WARN.*without a destination.*partners=none", log.String())
}

func TestRelayNeverTakesAPartnerWithAnotherDestination(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	f := setup(t, outbox.Agreement{Partner: "own", Destination: outbox.Destination{Dir: dir}},
		outbox.Agreement{Partner: "other", Destination: outbox.Destination{Dir: filepath.Join(dir, "other")}})
	own, other := f.put("own", "1"), f.put("other", "1")
	require.Empty(t, f.drain(nil), "a custom sender")
	require.Zero(t, testbed.Value[int](t, f.pool, "select count(*) from dedup_outbox_claim(null, '{}', 9, 9, '1h', 9)"), "a relay of release 0.2")

	var log bytes.Buffer
	relay := f.relayTo(outbox.RelayConfig{Logger: slog.New(slog.NewTextHandler(&log, nil))}, &outbox.FileSender{Dir: dir})
	require.NoError(t, relay.Drain(t.Context()))
	require.Equal(t, []string{"own+" + own}, files(t, dir))
	f.expect(other, outbox.Pending)
	require.Empty(t, log.String())

	require.NoError(t, outbox.SetAgreement(t.Context(), f.pool, outbox.Agreement{Partner: "none"}))
	require.NoError(t, relay.Drain(t.Context()))
	require.Regexp(t, "WARN.*several partners.*partners=none", log.String())
}

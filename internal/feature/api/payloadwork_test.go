package api

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/feature/audit/records"
)

// stalledClient reads a response only when the test ends.
type stalledClient struct {
	*httptest.ResponseRecorder
	done <-chan struct{}
}

func (c stalledClient) Write(p []byte) (int, error) {
	<-c.done
	return len(p), nil
}

func TestPayloadWorkIsBounded(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b, kafka := setupWithRecords(t)
		kafka.put(t, "duplicates/0/1", "acme:as4", "x", copyHeaders("SEEN", "acme:as4", "raw-ingest.as2/0/1", "x")...)
		b.cfg.Record = &fakeRecorder{}
		s := newServer(b.cfg)
		b.handler = s.handler()
		const diff, download = "/v1/diff?place=duplicates/0/1", "/v1/sightings/payload?place=duplicates/0/1"

		for path, share := range map[string]int{diff: maxRecordRequests / 2, download: maxDownloads / 2} {
			for range share {
				r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, http.NoBody)
				r.Header.Set("Authorization", "two")
				go b.handler.ServeHTTP(stalledClient{httptest.NewRecorder(), t.Context().Done()}, r)
				synctest.Wait()
			}
			requireProblem(t, b.send(t, "GET", path, "two", ""), client.CodeBusy)
			require.Equal(t, http.StatusOK, b.send(t, "GET", path, "all", "").status, "a slow client delays only itself")
		}

		require.NoError(t, records.TakeTurn(s.work.turns.Join(t.Context())))
		requireProblem(t, b.send(t, "GET", diff, "all", ""), client.CodeBusy)
		_, err := s.work.unpacking.Acquire(t.Context(), "other", "")
		require.NoError(t, err)
		for _, path := range []string{"/v1/key", "/v1/flows/try", "/v1/file-keys"} {
			requireProblem(t, b.send(t, "POST", path, "all", "\x1f\x8b\x08"), client.CodeBusy)
			require.Equal(t, http.StatusOK, b.send(t, "POST", path, "all", "UNB").status)
		}
		require.Equal(t, "NEW", b.check(t, "two", requestBody(t, "scope", "acme:as4")).body["status"])
	})
}

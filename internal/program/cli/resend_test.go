package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
)

// slowServer runs out of time after two records of each request, and can never read the topic "down".
type slowServer struct {
	mu      sync.Mutex
	checked []string // by a dry run
	sent    []string
}

func (s *slowServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()

	var q client.RedriveRequest
	_ = json.NewDecoder(r.Body).Decode(&q)
	if q.ReasonCode != "" {
		q.Places = fivePlaces()
	}

	var answer client.ResendResponse
	for i, place := range q.Places {
		result := client.ResendResult{Place: place}
		switch {
		case i >= 2 || strings.HasPrefix(place, "down/"):
			result.Problem = &client.Problem{Status: http.StatusServiceUnavailable, Code: client.CodeRecordsUnavailable}
		case q.DryRun:
			result.State = client.StateOpen
			s.checked = append(s.checked, place)
		default:
			result.State = client.StateReleased
			s.sent = append(s.sent, place)
		}
		answer.Items = append(answer.Items, result)
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(answer)
}

func (s *slowServer) run(t *testing.T, command string, args ...string) outcome {
	t.Helper()
	server := httptest.NewServer(s)
	defer server.Close()
	return call{}.run(t, slices.Concat([]string{command, "--reason=test", "--server", server.URL}, args)...)
}

func fivePlaces() []string {
	return []string{"raw/0/1", "raw/0/2", "raw/0/3", "raw/0/4", "raw/0/5"}
}

func TestAReleaseGoesOnWhereTheServerRanOutOfTime(t *testing.T) {
	t.Parallel()
	var s slowServer
	got := s.run(t, "release", fivePlaces()...)
	require.Zero(t, got.code, got.stdout)
	require.Equal(t, fivePlaces(), s.checked)
	require.Equal(t, fivePlaces(), s.sent)
}

func TestARedriveGoesOnWhereTheServerRanOutOfTime(t *testing.T) {
	t.Parallel()
	for _, args := range [][]string{fivePlaces(), {"--reason-code=flow.unknown"}} {
		var s slowServer
		got := s.run(t, "redrive", args...)
		require.Zero(t, got.code, got.stdout)
		require.Equal(t, fivePlaces(), s.sent)
	}
}

func TestAReleaseGivesUpOnARecordThatCannotBeRead(t *testing.T) {
	t.Parallel()
	var s slowServer
	got := s.run(t, "release", append(fivePlaces(), "down/0/1")...)
	require.Equal(t, 1, got.code)
	require.Regexp(t, "down/0/1 +"+client.CodeRecordsUnavailable, got.stdout)
	require.Equal(t, fivePlaces(), s.sent)
}

func TestNoRecordIsSentAfterThoseThatFollowIt(t *testing.T) {
	t.Parallel()
	timedOut := client.ResendResult{Problem: &client.Problem{Status: http.StatusServiceUnavailable}}
	sent := client.ResendResult{State: client.StateReleased}
	require.Len(t, unreached([]client.ResendResult{timedOut, sent, timedOut}), 1)
}

func TestAnInterruptedReleaseSaysHowToGoOn(t *testing.T) {
	t.Parallel()
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	ended := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		interrupt()
		<-ended
	}))
	defer server.Close()
	defer close(ended)

	var output bytes.Buffer
	args := []string{"release", "raw/0/1", "--reason=test", "--server", server.URL}
	code := execute(ctx, &program{version: version, args: args, stdin: &bytes.Buffer{}, stdout: &output, stderr: &output})
	require.Equal(t, exitFailed, code)
	require.Contains(t, output.String(), "repeat the command")
	require.NotContains(t, output.String(), "dedup run")
}

package client

import (
	"encoding/json"
	"net/http"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"
)

const latin1 = "M\xfcller/1"

func errorOf[T any](_ T, err error) error { return err }

func TestInvalidUTF8IsNotSent(t *testing.T) {
	t.Parallel()
	c, s := scripted(t, reply{status: 200, body: `{"status":"NEW"}`})
	ctx := t.Context()
	for field, err := range map[string]error{
		"body.key":           errorOf(c.CheckAndRegister(ctx, &CheckRequest{Key: latin1})),
		"body.attempt":       errorOf(c.CheckAndRegister(ctx, &CheckRequest{Key: "1", Attempt: new(latin1)})),
		"body.sourceService": errorOf(c.CheckAndRegisterOnce(ctx, &CheckRequest{Key: "1", SourceService: new(latin1)})),
		"body.scope":         errorOf(c.Withdraw(ctx, &WithdrawRequest{Scope: latin1})),
		"body.keys[1]":       errorOf(c.Lookup(ctx, &LookupRequest{Keys: []string{"1", latin1}})),
		"body.reason":        errorOf(c.Reopen(ctx, &ReopenRequest{Reason: latin1})),
		"body.flow":          errorOf(c.StartReplay(ctx, &ReplayRequest{Flow: latin1})),
		"body.a[0].b":        c.Post(ctx, "/", map[string]any{"a": []any{map[string]string{"b": latin1}}}, nil),
		`body["\xfc"]`:       c.Post(ctx, "/", map[string]int{"\xfc": 1}, nil),
		"body":               c.Post(ctx, "/", json.RawMessage(`"`+latin1+`"`), nil),
		"query.key":          errorOf(c.Search(ctx, url.Values{"key": {latin1}})),
		"path.id":            errorOf(c.Replay(ctx, latin1)),
		"header.Dedup-Key":   errorOf(c.KeyOf(ctx, nil, http.Header{"Dedup-Key": {latin1}}, nil)),
	} {
		var refused *Error
		require.ErrorAs(t, err, &refused, field)
		require.Equal(t, http.StatusBadRequest, refused.Status)
		require.Equal(t, field, refused.Errors[0].Location)
		require.ErrorContains(t, err, field)
		require.NotContains(t, err.Error(), "ller", "keys stay out of logs")
	}
	require.Empty(t, s.bodies)

	for _, key := range []string{"Müller/1", "M\uFFFDller/1"} {
		require.NoError(t, errorOf(c.CheckAndRegister(ctx, &CheckRequest{Key: key})))
		require.Contains(t, s.bodies[len(s.bodies)-1], key)
	}
}

func TestInvalidUTF8FailsOnlyItsBatchItem(t *testing.T) {
	t.Parallel()
	c, s := scripted(t, reply{status: 200, body: `{"results":[{"status":"NEW"}]}`})
	results, err := c.CheckAndRegisterBatch(t.Context(), []CheckRequest{{Key: latin1}, {Key: "1"}, {Key: "M\xf6ller/1"}})
	require.NoError(t, err)
	require.Equal(t, "body.items[0].key", results[0].Problem.Errors[0].Location)
	require.Equal(t, StatusNew, results[1].Verdict.Status)
	require.Equal(t, "body.items[2].key", results[2].Problem.Errors[0].Location)
	require.NotContains(t, s.bodies[0], "ller")

	results, err = c.CheckAndRegisterBatch(t.Context(), []CheckRequest{{Key: latin1}})
	require.NoError(t, err)
	require.Equal(t, CodeJSONMalformed, results[0].Problem.Code)
	require.Len(t, s.bodies, 1, "nothing is left to send")
}

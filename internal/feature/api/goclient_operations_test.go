package api

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
)

// lastRequest records a request instead of sending it.
type lastRequest struct{ *http.Request }

func (l *lastRequest) RoundTrip(r *http.Request) (*http.Response, error) {
	l.Request = r
	return nil, errors.New("not sent")
}

// Each operation has a method of the same name, which requests its route.
func TestGoClientHasEveryOperation(t *testing.T) {
	t.Parallel()
	var document struct {
		Paths map[string]map[string]struct {
			OperationID string `json:"operationId"`
			RequestBody struct {
				Content map[string]any `json:"content"`
			} `json:"requestBody"`
		} `json:"paths"`
	}
	require.NoError(t, json.Unmarshal(openAPI, &document))
	require.NotEmpty(t, document.Paths)
	for route, operations := range document.Paths {
		for verb, operation := range operations {
			name := strings.ToUpper(operation.OperationID[:1]) + operation.OperationID[1:]
			if name == "FindRegistrations" {
				name = "Search"
			}
			sent := requestOf(t, name)
			require.Equal(t, strings.ToUpper(verb)+" "+strings.ReplaceAll(route, "{id}", "7"), sent.Method+" "+sent.URL.Path, name)
			if content := operation.RequestBody.Content; content != nil {
				require.Contains(t, content, sent.Header.Get("Content-Type"), name)
			}
		}
	}
}

// requestOf calls a method of the client with placeholder arguments.
func requestOf(t *testing.T, name string) *http.Request {
	t.Helper()
	var last lastRequest
	c, err := client.New("http://api.invalid", client.Options{Transport: &last, Tries: 1})
	require.NoError(t, err)
	method := reflect.ValueOf(c).MethodByName(name)
	require.True(t, method.IsValid(), "client.Client has no method %s", name)
	var arguments []reflect.Value
	for in := range method.Type().Ins() {
		argument := reflect.Zero(in)
		switch {
		case in == reflect.TypeFor[context.Context]():
			argument = reflect.ValueOf(t.Context())
		case in == reflect.TypeFor[*client.LookupRequest](): // without keys, nothing is sent
			argument = reflect.ValueOf(&client.LookupRequest{Keys: []string{"1"}})
		case in.Kind() == reflect.String:
			argument = reflect.ValueOf("7")
		case in.Kind() == reflect.Pointer:
			argument = reflect.New(in.Elem())
		}
		arguments = append(arguments, argument)
	}
	method.Call(arguments)
	require.NotNil(t, last.Request, "%s sent nothing", name)
	return last.Request
}

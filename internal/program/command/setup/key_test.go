package setup

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestKeyForms(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]Key{
		"/id":                       {"json", []string{"/id"}, false, false},
		" /shop , /order/no\r\n":    {"json", []string{"/shop", "/order/no"}, false, false},
		"/shop /no|/Order Line/a~1": {"json", []string{"/shop", "/no", "/Order Line/a~1"}, false, false},
		"Record-Key":                {"record_key", nil, false, false},
		"Header: X-Id,header:shop":  {"headers", []string{"x-id", "shop"}, false, false},
		"record-key,/state":         {"json", []string{"/state"}, true, false},
		"content|record-key":        {"content", nil, true, false},
		"dedup-key":                 {"header", nil, false, false},
		"dedup-key or /id":          {"json", []string{"/id"}, false, true},
		"dedup-key,header:id":       {"headers", []string{"id"}, false, true},
		"debezium":                  {"debezium", nil, false, false},
		"cloudevents":               {"ce", nil, false, false},
		"content":                   {"content", nil, false, false},
	} {
		got, err := ParseKey(strings.Split(text, "|"))
		require.NoError(t, err, text)
		require.Equal(t, want, got, text)
	}
}

func TestKeyMistakesGetAdvice(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"id":              "did you mean /id?",
		"$.order.rows[0]": "did you mean /order/rows/0?",
		"/shop,id":        "did you mean /id?",
		"key":             "record-key",
		"header":          "header:message-id",
		"header:":         "header:message-id",
		"":                "JSON pointer",
		"/":               "content",
		"/a~b":            "~0",
		"/id,/id":         "twice",
		"/id,content":     "only several pointers",
		"ce,record-key":   "leave it out",
		"content,content": "only several pointers",
		"\x1b[2J":         `"\x1b[2J"`,
	} {
		_, err := ParseKey([]string{text})
		require.ErrorContains(t, err, want, text)
	}
}

func TestSchemaRegistryAddresses(t *testing.T) {
	t.Parallel()
	const url = "schema_registry.url"
	for text, want := range map[string]Settings{
		"registry":                {url: "http://registry:8081"},
		"HTTPS://a/apis/ccompat/": {url: "https://a/apis/ccompat"},
		"https://me:p/w@a:1":      {url: "https://a:1", "schema_registry.username": "me", "schema_registry.password": "p/w"},
	} {
		s := Settings{}
		require.NoError(t, s.SchemaRegistry(text), text)
		require.Equal(t, want, s, text)
	}
	require.Error(t, Settings{}.SchemaRegistry("ftp://a"))
}

package setup

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestKeyForms(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"/id":                       "/id",
		" /shop , /order/no\r\n":    "/shop,/order/no",
		"/shop /no|/Order Line/a~1": "/shop,/no,/Order Line/a~1",
		"Record_Key":                "record-key",
		"record-key,/state":         "/state,record-key",
		"content|record-key":        "content,record-key",
		"header:kind|/id":           "/id,header:kind",
		"dedup-key or /id":          "dedup-key or /id",
		"dedup-key,header:id":       "dedup-key or header:id",
		"Debezium":                  "debezium",
		"ce":                        "cloudevents",
	} {
		got, err := ParseID(strings.Split(text, "|"))
		require.NoError(t, err, text)
		require.Equal(t, want, got.String(), text)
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
		"/id,content":     "can form one ID",
		"ce,record-key":   "leave it out",
		"content,content": "can form one ID",
		"\x1b[2J":         `"\x1b[2J"`,
	} {
		_, err := ParseID([]string{text})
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

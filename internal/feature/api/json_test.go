package api

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

func TestLoneSurrogate(t *testing.T) {
	t.Parallel()
	for text, half := range map[string]bool{
		`"\ud83d\ude00"`: false, `"\uD83D\uDE00 \u0041"`: false, `"\\ud800"`: false, `"\\\\"`: false, `"\""`: false, `""`: false,
		`"\ud83d"`: true, `"\ude00"`: true, `"\ud83d\ud83d\ude00"`: true, `"\ud83dx\ude00"`: true, `"\ud83d\n"`: true, `"\\\ud800"`: true,
		`"\ud83d\u0041"`: true, `"\uDFFF"`: true, `"\ue000\ud7ff"`: false,
	} {
		require.True(t, json.Valid([]byte(text)), text)
		require.Equal(t, !half, isUnicode([]byte(text)), text)
	}
}

// TestMemberTwice rejects duplicate top-level members, however they are escaped.
func TestMemberTwice(t *testing.T) {
	t.Parallel()
	for text, twice := range map[string]bool{
		`{}`: false, `{"a":1,"b":2}`: false, `{"a":{"a":1,"b":[{"a":1}]}}`: false, `{"a":"\":\\","b":":"}`: false, `{ "a:" : ":" }`: false,
		`{"a":1,"a":1}`: true, `{"a":1,"\u0061":1}`: true, `{"a":null,"a":1}`: true, `{"a":"}","b":1,"a":"{"}`: true,
	} {
		o := readObject([]byte(text), "body")
		require.Equal(t, twice, o.code == client.CodeJSONMalformed, text)
		require.Equal(t, twice, o.members == nil, text)
	}

	b := setup(t)
	for path, body := range map[string]string{
		"/v1/check-and-register":       `{"scope":"acme:as4","key":"a","key":"b","payloadSha256":"` + hashA + `"}`,
		"/v1/check-and-register/batch": `{"items":[],"items":[]}`,
		"/v1/withdraw":                 `{"scope":"acme:as4","key":"a","key":"b","attempt":"1"}`,
	} {
		answer := b.send(t, "POST", path, "gw", body)
		require.Equal(t, 400, answer.status, answer.raw)
		require.Equal(t, client.CodeJSONMalformed, answer.body["code"])
	}
}

// FuzzReadItem checks that input gets a known problem code or the key that encoding/json finds.
func FuzzReadItem(f *testing.F) {
	for _, seed := range []string{
		`{"scope":"acme:as4","key":"1@x","payloadSha256":"` + hashA + `","ttlSeconds":60}`,
		`{"scope":"as4","key":"\u0000\ud83d\ude00","payloadSha256":"` + hashA + `","fresh":true,"attempt":"a"}`,
		`{"scope":"as4","key":"\ud800","payloadSha256":"` + hashA + `"}`, `{"key":{},"scope":[],"ttlSeconds":1e999}`,
		`{"ttlSeconds":-1e400,"Key":"x"}`, `[]`, `{`, `null`, "", "{\"key\":\"\xff\"}", `{"key":"a","key":"b"}`,
	} {
		f.Add([]byte(seed))
	}
	set, err := rules.New(nil, true)
	require.NoError(f, err)
	s := newServer(Config{Rules: rules.NewKeyer(set)})
	c := &auth.Client{Name: "gw", Tenants: bound(f, "acme")}
	f.Fuzz(func(t *testing.T, raw []byte) {
		o := readObject(raw, "body")
		it := o.item()
		q, problem := s.buildRequest(c, it, o)
		if problem != nil {
			require.NotZero(t, kindOf(problem.Code).status)
			require.NotEmpty(t, problem.Errors)
			_, err := json.Marshal(problem)
			require.NoError(t, err)
			return
		}
		require.True(t, utf8.Valid(raw))
		var other struct{ Scope, Key, PayloadSHA256 string }
		require.NoError(t, json.Unmarshal(raw, &other))
		require.Equal(t, other.Key, it.key)
		_, err := topics.ParseScope(q.call.TenantFlow)
		require.NoError(t, err)
		require.True(t, strings.HasPrefix(q.call.TenantFlow, "acme:"))
		key := q.call.Keys[0]
		require.LessOrEqual(t, len(key.Key), 200)
		require.GreaterOrEqual(t, key.Window, rules.MinWindow)
		require.LessOrEqual(t, key.Window, rules.MaxWindow)
		require.NotContains(t, q.call.SourceService+q.call.Origin.Attempt, "\x00")
	})
}

func BenchmarkReadLargestBody(b *testing.B) {
	body := []byte(`{"key":"k"` + strings.Repeat(" ", 10<<20) + `}`)
	b.SetBytes(int64(len(body)))
	for b.Loop() {
		readObject(body, "body")
	}
}

func BenchmarkReadItem(b *testing.B) {
	body := []byte(`{"scope":"acme:as4","key":"order-4711@example.com","payloadSha256":"` + hashA + `","ttlSeconds":2592000,"attempt":"a-1"}`)
	b.ReportAllocs()
	for b.Loop() {
		readObject(body, "body").item()
	}
}

// TestAnswerDoesNotGrowWithTheFaults: a body of nothing but faults gets a short answer.
func TestAnswerDoesNotGrowWithTheFaults(t *testing.T) {
	t.Parallel()
	var members strings.Builder
	for i := range 10_000 {
		fmt.Fprintf(&members, `"%d":0,`, i)
	}
	b := setup(t)
	for _, c := range []struct{ path, body, code string }{
		{"/v1/check-and-register", `{` + members.String() + `"key":"k"}`, client.CodeUnknownMember},
		{"/v1/dismiss", `{"reason":"r","places":[` + strings.Repeat("0,", 10_000) + `0]}`, client.CodeQueryMalformed},
	} {
		answer := b.send(t, "POST", c.path, "all", c.body)
		require.Equal(t, c.code, answer.body["code"])
		require.Less(t, len(answer.raw), 16<<10)
	}
}

// FuzzElements: objects and arrays fall into the parts that the standard decoder finds.
func FuzzElements(f *testing.F) {
	for _, seed := range []string{`{}`, ` [ ] `, `[1, "],\"" ,[[],{}],null]`, `{ "a\u0062" : {"c":[1,2]} , "":"\\" }` + "\n"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		var array []json.RawMessage
		if json.Unmarshal(raw, &array) == nil && array != nil {
			got := []json.RawMessage{}
			for _, value := range elements(raw) {
				got = append(got, value)
			}
			require.Equal(t, array, got)
		}
		if o := readObject(raw, "body"); o.members != nil {
			var members map[string]json.RawMessage
			require.NoError(t, json.Unmarshal(raw, &members))
			require.Equal(t, members, o.members)
		}
	})
}

package avro

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"math"
	"math/big"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/avro"

	"dedupledger/topics"
)

const orderSchema = `{"type":"record","name":"Order","namespace":"shop","fields":[
 {"name":"id","type":["null","long"]},
 {"name":"customer","type":{"type":"record","name":"Customer","fields":[{"name":"name","type":"string"},{"name":"vip","type":"boolean"}]}},
 {"name":"state","type":{"type":"enum","name":"State","symbols":["OPEN","PAID"]}},
 {"name":"total","type":{"type":"bytes","logicalType":"decimal","precision":38,"scale":4}},
 {"name":"weights","type":{"type":"array","items":"double"}},
 {"name":"labels","type":{"type":"map","values":["null","string"]}},
 {"name":"payer","type":["null","Customer"]}]}`

func rat(text string) *big.Rat {
	r, _ := new(big.Rat).SetString(text)
	return r
}

func order() map[string]any {
	return map[string]any{
		"id": int64(math.MaxInt64), "customer": map[string]any{"name": "Zoë \"Z\"\n", "vip": true}, "state": "PAID",
		"total": rat("-123456789012345678901234.05"), "weights": []any{0.1, 1e21, math.NaN()},
		"labels": map[string]any{"b": nil, "a": "1", "c": "3"}, "payer": nil,
	}
}

func compiled(t testing.TB, text string) (*avro.Schema, *node) {
	t.Helper()
	s, err := avro.Parse(text)
	require.NoError(t, err)
	root, err := compile(s)
	require.NoError(t, err)
	return s, root
}

// toJSON encodes v with the library and transcodes the result.
func toJSON(t *testing.T, text string, v any) string {
	t.Helper()
	s, root := compiled(t, text)
	value, err := s.Encode(v)
	require.NoError(t, err)
	out, code := new(transcoder).transcode(nil, root, value)
	require.Empty(t, code)
	require.True(t, json.Valid(out), "%s", out)
	return string(out)
}

// Keys and hashes are taken from this form, so it must never change.
func TestTheJSONForm(t *testing.T) {
	t.Parallel()
	require.Equal(t, `{"@type":"Order","customer":{"name":"Zoë \"Z\"\u000a","vip":true},"id":9223372036854775807,`+
		`"labels":{"a":"1","b":null,"c":"3"},"state":"PAID","total":"-123456789012345678901234.05","weights":[0.1,1e+21,"NaN"]}`,
		toJSON(t, orderSchema, order()))
	for _, c := range []struct {
		schema string
		value  any
		want   string
	}{
		{`"float"`, float32(0.1), `0.1`},
		{`"bytes"`, []byte{0xff, 0}, `"/wA="`},
		{`{"type":"long","logicalType":"timestamp-millis"}`, int64(1700000000123), `1700000000123`},
		{`{"type":"fixed","name":"U","size":16,"logicalType":"uuid"}`, [16]byte{15: 1}, `"00000000-0000-0000-0000-000000000001"`},
		{`{"type":"fixed","name":"D","size":12,"logicalType":"decimal","precision":20,"scale":3}`, rat("-0.002"), `"-0.002"`},
		{`{"type":"bytes","logicalType":"decimal","precision":9,"scale":2}`, rat("100"), `"100"`},
		{`{"type":"bytes","logicalType":"decimal","precision":9,"scale":2}`, rat("0"), `"0"`},
		{`{"type":"array","items":"int"}`, []any{}, `[]`},
	} {
		require.Equal(t, c.want, toJSON(t, c.schema, c.value))
	}
}

func TestANewSchemaVersionGivesTheSameJSON(t *testing.T) {
	t.Parallel()
	v := map[string]any{"id": 7, "sum": rat("1.5")}
	require.Equal(t,
		toJSON(t, `{"type":"record","name":"a.E","fields":[{"name":"id","type":"int"},
			{"name":"sum","type":{"type":"bytes","logicalType":"decimal","precision":9,"scale":1}}]}`, v),
		toJSON(t, `{"type":"record","name":"b.E","fields":[{"name":"sum","type":{"type":"bytes","logicalType":"decimal","precision":9,"scale":4}},
			{"name":"note","type":["null","string"],"default":null},{"name":"id","type":["null","long"]}]}`, v))
}

func TestEventsWithEqualFieldsStayApart(t *testing.T) {
	t.Parallel()
	_, root := compiled(t, `{"type":"array","items":[{"type":"record","name":"Paid","fields":[{"name":"id","type":"int"}]},
		{"type":"record","name":"Refunded","fields":[{"name":"id","type":"int"}]}]}`)
	out, _ := new(transcoder).transcode(nil, root, longs(-2, 4, 0, 7, 1, 7, 0)) // a block with its size
	require.JSONEq(t, `[{"@type":"Paid","id":7},{"@type":"Refunded","id":7}]`, string(out))
}

func TestDecimalsAreExact(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		b, scale := make([]byte, 1+r.IntN(20)), r.IntN(30)
		for i := range b {
			b[i] = byte(r.Uint32())
		}
		require.Zero(t, avro.RatFromBytes(b, scale).Cmp(rat(string(appendDecimal(nil, b, scale)))), "%x, scale %d", b, scale)
	}
}

func longs(all ...int64) (b []byte) {
	for _, n := range all {
		b = binary.AppendVarint(b, n)
	}
	return b
}

func TestBadValuesGetReasonCodes(t *testing.T) {
	t.Parallel()
	const list = `{"type":"record","name":"L","fields":[{"name":"next","type":["null","L"]}]}`
	for name, c := range map[string]struct {
		schema string
		value  []byte
		code   string
	}{
		"deep":            {list, append(bytes.Repeat([]byte{2}, 100_000), 0), topics.CodeAvroTooDeep},
		"endless schema":  {`{"type":"record","name":"L","fields":[{"name":"next","type":"L"}]}`, nil, topics.CodeAvroTooDeep},
		"huge string":     {`"string"`, longs(math.MaxInt64), topics.CodeAvroTruncated},
		"negative length": {`"bytes"`, longs(-1), topics.CodeAvroMalformed},
		"huge array":      {`{"type":"array","items":"null"}`, longs(1 << 60), topics.CodeAvroTooLarge},
		"least count":     {`{"type":"map","values":"null"}`, longs(math.MinInt64, 0), topics.CodeAvroTooLarge},
		"many nulls":      {`{"type":"array","items":"null"}`, longs(1e5, 1e5, 1e5, 0), topics.CodeAvroTooLarge},
		"huge decimal":    {`{"type":"bytes","logicalType":"decimal","precision":9}`, append(longs(1000), make([]byte, 1000)...), topics.CodeAvroTooLarge},
		"no such branch":  {list, longs(2), topics.CodeAvroMalformed},
		"long varint":     {`"long"`, bytes.Repeat([]byte{0xff}, 11), topics.CodeAvroMalformed},
		"not UTF-8":       {`"string"`, []byte{2, 0xff}, topics.CodeAvroMalformed},
		"bytes left over": {`"int"`, longs(1, 1), topics.CodeAvroMalformed},
	} {
		_, root := compiled(t, c.schema)
		_, code := new(transcoder).transcode(nil, root, c.value)
		require.Equal(t, c.code, code, name)
	}
	s, root := compiled(t, orderSchema)
	whole, err := s.Encode(order())
	require.NoError(t, err)
	for n := range whole {
		_, code := new(transcoder).transcode(nil, root, whole[:n])
		require.Equal(t, topics.CodeAvroTruncated, code, "%d bytes", n)
	}
}

// FuzzTranscode checks that whatever is accepted is valid JSON.
func FuzzTranscode(f *testing.F) {
	s, root := compiled(f, orderSchema)
	whole, err := s.Encode(order())
	require.NoError(f, err)
	f.Add(whole)
	f.Fuzz(func(t *testing.T, value []byte) {
		if out, code := new(transcoder).transcode(nil, root, value); code == "" {
			require.True(t, json.Valid(out), "%s", out)
		}
	})
}

// BenchmarkJSON compares the transcoder with the library's decoder and JSON encoder.
func BenchmarkJSON(b *testing.B) {
	s, root := compiled(b, orderSchema)
	v := order()
	v["total"] = rat("1234.5")
	value, err := s.Encode(v)
	require.NoError(b, err)
	b.Run("transcoder", func(b *testing.B) {
		var t transcoder
		var out []byte
		b.ReportAllocs()
		for b.Loop() {
			out, _ = t.transcode(out[:0], root, value)
		}
	})
	b.Run("library", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			var v any
			_, _ = s.Decode(value, &v)
			_, _ = s.EncodeJSON(v)
		}
	})
}

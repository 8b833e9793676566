package archive

import (
	"context"
	"encoding/binary"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/parquet-go/parquet-go"
)

// column is read from PostgreSQL's catalog, so a column added later is exported too.
type column struct {
	Name string `json:"name"`
	Type string `json:"type"`
}

func (a *Archive) columnsOf(ctx context.Context, table string) ([]column, error) {
	return collect(ctx, a.Conn, pgx.RowToStructByPos[column], `select attname::text, typname::text
		from pg_attribute join pg_type t on t.oid = atttypid where attrelid = $1::text::regclass and attnum > 0 and not attisdropped order by attnum`, table)
}

func (c column) quoted() string { return pgx.Identifier{c.Name}.Sanitize() }

func columnList(columns []column) string {
	names := make([]string, len(columns))
	for i, c := range columns {
		names[i] = c.quoted()
	}
	return strings.Join(names, ", ")
}

// converter translates between PostgreSQL's binary format and Parquet.
type converter struct {
	node   parquet.Node
	value  func([]byte) parquet.Value
	append func([]byte, parquet.Value) []byte
}

// postgresEpoch is 2000-01-01 in Unix microseconds.
const postgresEpoch = 946_684_800_000_000

//nolint:gosec // the conversions reinterpret two's complement
func (c column) converter() (converter, error) {
	be := binary.BigEndian
	raw := func(b []byte, v parquet.Value) []byte { return append(b, v.ByteArray()...) }
	dictionary := func(n parquet.Node) parquet.Node { return parquet.Encoded(n, &parquet.RLEDictionary) }
	switch c.Type {
	case "int8":
		return int64Converter(parquet.Int(64), 0), nil
	case "timestamptz":
		return int64Converter(parquet.Timestamp(parquet.Microsecond), postgresEpoch), nil
	case "date":
		const epochDays = postgresEpoch / (86_400 * 1_000_000)
		return converter{
			dictionary(parquet.Date()),
			func(b []byte) parquet.Value { return parquet.Int32Value(int32(be.Uint32(b)) + epochDays) },
			func(b []byte, v parquet.Value) []byte { return be.AppendUint32(b, uint32(v.Int32()-epochDays)) },
		}, nil
	case "int4":
		return converter{
			dictionary(parquet.Int(32)),
			func(b []byte) parquet.Value { return parquet.Int32Value(int32(be.Uint32(b))) },
			func(b []byte, v parquet.Value) []byte { return be.AppendUint32(b, v.Uint32()) },
		}, nil
	case "int2":
		return converter{
			dictionary(parquet.Int(16)),
			func(b []byte) parquet.Value { return parquet.Int32Value(int32(int16(be.Uint16(b)))) },
			func(b []byte, v parquet.Value) []byte { return be.AppendUint16(b, uint16(v.Int32())) },
		}, nil
	case "bool":
		return converter{
			parquet.Leaf(parquet.BooleanType),
			func(b []byte) parquet.Value { return parquet.BooleanValue(b[0] != 0) },
			func(b []byte, v parquet.Value) []byte { return append(b, v.Byte()) },
		}, nil
	case "uuid":
		return converter{parquet.UUID(), parquet.FixedLenByteArrayValue, raw}, nil
	case "bytea":
		return converter{parquet.Leaf(parquet.ByteArrayType), parquet.ByteArrayValue, raw}, nil
	case "text", "varchar":
		if c.Name == "key" { // sorted, so neighbors share a prefix
			return converter{parquet.Encoded(parquet.String(), &parquet.DeltaByteArray), parquet.ByteArrayValue, raw}, nil
		}
		return converter{dictionary(parquet.String()), parquet.ByteArrayValue, raw}, nil
	case "jsonb": // a version byte, then text
		return converter{
			parquet.String(),
			func(b []byte) parquet.Value { return parquet.ByteArrayValue(b[1:]) },
			func(b []byte, v parquet.Value) []byte { return raw(append(b, 1), v) },
		}, nil
	}
	return converter{}, fmt.Errorf("column %q has the type %q, which the archive cannot store", c.Name, c.Type)
}

//nolint:gosec // the conversions reinterpret two's complement
func int64Converter(node parquet.Node, shift int64) converter {
	return converter{
		parquet.Encoded(node, &parquet.DeltaBinaryPacked),
		func(b []byte) parquet.Value { return parquet.Int64Value(int64(binary.BigEndian.Uint64(b)) + shift) },
		func(b []byte, v parquet.Value) []byte {
			return binary.BigEndian.AppendUint64(b, uint64(v.Int64()-shift))
		},
	}
}

package cold

import (
	"io"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"
	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

func TestAFaultOfTheProgramIsNoOutage(t *testing.T) {
	t.Parallel()
	var query pgx.ExtendedQueryBuilder
	types := pgtype.NewMap()
	column := []pgconn.FieldDescription{{DataTypeOID: pgtype.TextOID}}

	for _, fault := range []error{
		query.Build(types, nil, []any{make(chan int)}),
		query.Build(types, &pgconn.StatementDescription{}, []any{1}),
		pgx.ScanRow(types, column, [][]byte{[]byte("a")}, new(int)),
		pgx.ScanRow(types, column, [][]byte{[]byte("a")}),
	} {
		err := classify("asking", fault)
		require.ErrorIs(t, err, errOwnFault)
		require.NotErrorIs(t, err, ledger.ErrUnavailable)
	}
	require.ErrorIs(t, classify("asking", io.ErrUnexpectedEOF), ledger.ErrUnavailable)
}

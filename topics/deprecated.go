package topics

import (
	"context"

	"github.com/twmb/franz-go/pkg/kadm"
)

// Place is the former name of [RecordAddress].
//
// Deprecated: Use [RecordAddress].
type Place = RecordAddress

// Facts is the former name of [Decision].
//
// Deprecated: Use [Decision].
type Facts = Decision

// ParsePlace is the former name of [ParseRecordAddress].
//
// Deprecated: Use [ParseRecordAddress].
func ParsePlace(text string) (RecordAddress, error) { return ParseRecordAddress(text) }

// Misfits is the former name of [Layout.Mismatches].
//
// Deprecated: Use [Layout.Mismatches].
func (l *Layout) Misfits(ctx context.Context, adm *kadm.Client, brokers []string, maxRecordBytes int64, routes ...*Route) ([]Mismatch, error) {
	return l.Mismatches(ctx, adm, brokers, maxRecordBytes, routes...)
}

// Package generation reads from a group's offset markers how often a ledger was taken over.
// It is apart from package installation, which the cold tier imports without a Kafka client.
package generation

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"dedupledger/internal/config/clients"
	"dedupledger/topics"
)

const (
	// shift is the generation's place in a marker's seq; see dedup_seq_generation.
	shift = 40
	// timeout is short, because the API and most commands also work without Kafka.
	timeout = 3 * time.Second
)

// Markers are the offset markers of a group.
type Markers struct {
	Kafka *kadm.Client // may be nil
	Group string
}

// Newest returns the ledger's highest generation, or 0 without Kafka.
func (m Markers) Newest(ctx context.Context, ledger uuid.UUID) (newest int64, err error) {
	if m.Kafka == nil {
		return 0, nil
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	offsets, err := clients.GroupOffsets(ctx, m.Kafka, m.Group)
	if err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		return 0, fmt.Errorf("reading the offsets of group %s: %w", m.Group, err)
	}
	offsets.Each(func(o kadm.OffsetResponse) {
		if marker, err := topics.ParseMarker(o.Metadata); err == nil && marker.Ledger == ledger {
			newest = max(newest, marker.Seq>>shift)
		}
	})
	return newest, nil
}

// Close closes the Kafka client.
func (m Markers) Close() {
	if m.Kafka != nil {
		m.Kafka.Close()
	}
}

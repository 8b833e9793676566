package app

import (
	"context"
	"fmt"
	"os"

	"dedupledger/ledger/cold"
	"dedupledger/migrations"
)

// slots acquires the process's slot from PostgreSQL, retrying during outages, and
// renames the connections to match.
type slots struct {
	*app
	locks *cold.Slots
}

// Hold implements processor.Slots.
func (s slots) Hold(ctx context.Context) (slot int, lost <-chan struct{}, err error) {
	err = s.waitFor(ctx, func(ctx context.Context) error {
		slot, lost, err = s.locks.Hold(ctx)
		return err
	})
	return s.named(slot, err), lost, err
}

// Yield implements processor.Slots.
func (s slots) Yield(ctx context.Context) (slot int, err error) {
	err = s.waitFor(ctx, func(ctx context.Context) error {
		slot, err = s.locks.Yield(ctx)
		return err
	})
	return s.named(slot, err), err
}

func (s slots) waitFor(ctx context.Context, try func(context.Context) error) error {
	return s.ready.Retry(ctx, s.Log, "slot", try, postgresRetriable)
}

func (s slots) named(slot int, err error) int {
	if err == nil {
		s.number.Store(int64(slot))
		s.cold.Rename(s.connectionName(slot))
	}
	return slot
}

// connectionName returns the application_name, from which doctor reads each process's
// key rules.
func (a *app) connectionName(slot int) string {
	return fmt.Sprintf("dedup slot %d schema %d rules %s", slot, migrations.Version(), a.keyRules.Fingerprint)
}

// readSlot takes the slot from the configuration or the host name.
func (a *app) readSlot() error {
	host, err := os.Hostname()
	if err != nil {
		return fmt.Errorf("reading the host name: %w", err)
	}
	a.slot, err = a.Config.Processor.SlotOn(host)
	a.number.Store(int64(a.slot.Number))
	return err
}

// initialConnectionName names the connections opened before a slot is acquired.
func (a *app) initialConnectionName() string {
	if a.slot.Auto {
		return "dedup rules " + a.keyRules.Fingerprint
	}
	return a.connectionName(a.slot.Number)
}

// takeSlot acquires a slot unless one is configured. It must run before Kafka is used.
func (a *app) takeSlot(ctx context.Context) error {
	if !a.slot.Auto {
		return nil
	}
	s := slots{a, a.cold.Slots(a.Config.Kafka.Group)}
	a.cleanup.onStop("slot", s.locks.Close)
	a.slots = s
	slot, _, err := s.Hold(ctx)
	if err != nil {
		return err
	}
	a.slot.Number = slot
	a.Log.Debug("slot taken", "slot", slot)
	return nil
}

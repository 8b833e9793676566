package config

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

const (
	slotAuto    = "auto"
	slotOrdinal = "$ordinal"
	maxSlot     = 9999
)

// Slot is a process's number in its consumer group.
type Slot struct {
	Auto   bool // the lowest that is free
	Number int
}

// slot accepts auto, a number or $ordinal. It ignores the host name, because a
// configuration may be validated on another machine.
func slot(path string, into *string) key {
	return text(path, into, slotAuto, func(s string) error {
		if s == slotAuto || s == slotOrdinal {
			return nil
		}
		if _, err := slotNumber(s); err != nil {
			return errors.New("write auto, $ordinal (the number that ends the host name) or a number, 0 to 9999")
		}
		return nil
	})
}

func slotNumber(digits string) (int, error) {
	n, err := strconv.Atoi(digits)
	if err != nil || n < 0 || n > maxSlot || strings.TrimLeft(digits, "0123456789") != "" {
		return 0, fmt.Errorf("%q is not a number from 0 to %d", digits, maxSlot)
	}
	return n, nil
}

var ordinal = regexp.MustCompile(`[0-9]+$`)

// SlotOn resolves the slot for the given host name.
func (p Processor) SlotOn(host string) (Slot, error) {
	switch p.Slot {
	case slotAuto:
		return Slot{Auto: true}, nil
	case slotOrdinal:
		name, _, _ := strings.Cut(host, ".") // without the domain
		n, err := slotNumber(ordinal.FindString(name))
		if err != nil {
			return Slot{}, fmt.Errorf("processor.slot is %s, but the host name %q does not end in a number from 0 to %d, as dedup-7 does: write auto or a number", slotOrdinal, host, maxSlot)
		}
		return Slot{Number: n}, nil
	default:
		n, err := slotNumber(p.Slot)
		return Slot{Number: n}, err
	}
}

package setting

import (
	"errors"
	"strconv"
	"strings"
)

const maxRate = 1_000_000

// ParseRate parses a rate per second, such as 500/s or 20k/s. The "/s" is optional.
func ParseRate(text string) (int, error) {
	number, thousands := strings.CutSuffix(strings.TrimSuffix(text, "/s"), "k")
	if thousands {
		number += "000"
	}
	n, err := strconv.Atoi(number)
	if err != nil || n < 1 || n > maxRate {
		return 0, errors.New("expected a rate from 1/s to 1000k/s, such as 500/s or 20k/s")
	}
	return n, nil
}

package warm

import (
	"errors"
	"strconv"
	"strings"
)

const maxRate = 1_000_000

// ParseRate reads a number of facts a second, as 500/s or 20k/s; "/s" may be left out.
// The error says what is allowed and does not repeat the text.
func ParseRate(text string) (int, error) {
	number, thousands := strings.CutSuffix(strings.TrimSuffix(text, "/s"), "k")
	if thousands {
		number += "000"
	}
	n, err := strconv.Atoi(number)
	if err != nil || n < 1 || n > maxRate {
		return 0, errors.New("write keys a second from 1/s to 1000k/s, as in 500/s or 20k/s")
	}
	return n, nil
}

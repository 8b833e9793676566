package setting

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/dustin/go-humanize"
)

var sizeUnits = []struct {
	unit  string
	scale int64
}{
	{"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10},
}

// Size reads a number of bytes: 65536 64KiB 10MiB 20MB.
func Size(text string) (int64, error) {
	n, err := humanize.ParseBytes(text)
	if err != nil || n > math.MaxInt64 || strings.Contains(text, ",") { // the library reads 1,5MiB as 15MiB
		return 0, errors.New("not a size; write bytes as 65536, 64KiB, 10MiB or 1GiB")
	}
	return int64(n), nil
}

// SizeWithin is Size with bounds, which its error names.
func SizeWithin(text string, minimum, maximum int64) (int64, error) {
	n, err := Size(text)
	if err != nil {
		return 0, fmt.Errorf("%w (%s to %s)", err, FormatSize(minimum), FormatSize(maximum))
	}
	if n < minimum || n > maximum {
		return 0, fmt.Errorf("out of range; write %s to %s", FormatSize(minimum), FormatSize(maximum))
	}
	return n, nil
}

// FormatSize formats n in the largest unit that divides it evenly.
func FormatSize(n int64) string {
	for _, u := range sizeUnits {
		if n >= u.scale && n%u.scale == 0 {
			return strconv.FormatInt(n/u.scale, 10) + u.unit
		}
	}
	return strconv.FormatInt(n, 10)
}

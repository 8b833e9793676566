package files

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Order decides which copy counts as the original. It is a flag's value.
type Order string

// ByName is the default, because copying a folder changes the times of its files.
const (
	ByName Order = "name"
	ByTime Order = "time"
)

func (o *Order) String() string { return string(cmp.Or(*o, ByName)) }

// Type is for pflag.Value.
func (*Order) Type() string { return "order" }

// Set is for pflag.Value.
func (o *Order) Set(text string) error {
	if *o = Order(text); *o != ByName && *o != ByTime {
		return errors.New("write name or time")
	}
	return nil
}

func (o *Order) describe(arguments int) string {
	switch {
	case *o == ByTime:
		return "oldest first"
	case arguments > 1:
		return "in the order given, folders by name"
	default:
		return "in the order of their names"
	}
}

// sortByTime returns the modification times, and keeps the order of files with equal ones.
func sortByTime(ctx context.Context, paths []string, progress Progress) []int64 {
	type file struct {
		path     string
		modified int64
	}
	all, times := make([]file, len(paths)), make([]int64, len(paths))
	for i := 0; i < len(paths) && ctx.Err() == nil; i++ {
		progress("reading the files' times", int64(i), int64(len(paths)))
		all[i].path = paths[i]
		if info, err := os.Stat(paths[i]); err == nil { // reading it will report the error
			all[i].modified = info.ModTime().UnixMicro()
		}
	}
	slices.SortStableFunc(all, func(a, b file) int { return cmp.Compare(a.modified, b.modified) })
	for i, f := range all {
		paths[i], times[i] = f.path, f.modified
	}
	return times
}

// compareNames puts 9.edi before 10.edi, and a.edi before its copy "a (1).edi", in every locale.
func compareNames(a, b string) int {
	x, y := strings.TrimSuffix(a, filepath.Ext(a)), strings.TrimSuffix(b, filepath.Ext(b))
	return cmp.Or(compareNumbered(x, y), compareNumbered(a[len(x):], b[len(y):]), strings.Compare(a, b))
}

func compareNumbered(a, b string) int {
	for a != "" && b != "" {
		i, j, order := digits(a), digits(b), cmp.Compare(a[0], b[0])
		if i > 0 && j > 0 {
			x, y := strings.TrimLeft(a[:i], "0"), strings.TrimLeft(b[:j], "0")
			order = cmp.Or(cmp.Compare(len(x), len(y)), strings.Compare(x, y))
		}
		if order != 0 {
			return order
		}
		a, b = a[max(i, 1):], b[max(j, 1):]
	}
	return cmp.Compare(len(a), len(b))
}

func digits(s string) (n int) {
	for n < len(s) && '0' <= s[n] && s[n] <= '9' {
		n++
	}
	return n
}

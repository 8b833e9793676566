package config

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"dedupledger/internal/base/setting"
)

// key is one key of the configuration.
type key struct {
	path  string        // kafka.rebalance_timeout
	shape setting.Shape // Scalar, List or Map
	// defaultValue is the default value, in environment variable syntax.
	defaultValue string
	secret       bool // the value must not be shown
	commas       bool // the values of its map can have commas
	set          func(setting.Written) error
}

// env is the name of the key's environment variable.
func (k *key) env() string {
	return "DEDUP_" + strings.ToUpper(strings.ReplaceAll(k.path, ".", "_"))
}

// parse reads text in environment variable syntax: a,b for lists, k=v,k=v for maps.
func (k *key) parse(text string, at setting.Place) setting.Written {
	w := setting.Written{At: at, Shape: k.shape, Text: text}
	if k.shape == setting.Scalar {
		return w
	}
	w.Text = ""
	items := strings.Split(text, ",")
	if k.commas {
		items = joinValues(items)
	}

	for _, item := range items {
		item = strings.TrimSpace(item)
		switch {
		case text == "":
		case k.shape == setting.List:
			w.Items = append(w.Items, item)
		default:
			name, value, _ := strings.Cut(item, "=")
			w.Pairs = with(w.Pairs, name, value)
		}
	}
	return w
}

// joinValues undoes the cuts within the values of a map, as in shop=/shop,/no.
func joinValues(items []string) (joined []string) {
	for _, item := range items {
		name, _, hasValue := strings.Cut(item, "=")
		startsPair := hasValue && !strings.ContainsAny(name, "/:")

		if startsPair || len(joined) == 0 {
			joined = append(joined, item)
		} else {
			joined[len(joined)-1] += "," + item
		}
	}
	return joined
}

func with(m map[string]string, name, value string) map[string]string {
	if m == nil {
		m = map[string]string{}
	}
	m[name] = value
	return m
}

func scalar(path, defaultValue string, set func(text string) error) key {
	return key{path: path, shape: setting.Scalar, defaultValue: defaultValue, set: func(w setting.Written) error {
		text, err := w.AsText()
		if err != nil {
			return err
		}
		return set(text)
	}}
}

// keep stores a value that was read without an error.
func keep[T any](into *T, value T, err error) error {
	if err == nil {
		*into = value
	}
	return err
}

func text(path string, into *string, defaultValue string, check func(string) error) key {
	return scalar(path, defaultValue, func(s string) error { return keep(into, s, check(s)) })
}

func choice(path string, into *string, defaultValue string, allowed ...string) key {
	return text(path, into, defaultValue, func(s string) error {
		if !slices.Contains(allowed, s) {
			return errors.New("write " + oneOf(allowed))
		}
		return nil
	})
}

func flag(path string, into *bool, defaultValue string) key {
	return key{path: path, shape: setting.Scalar, defaultValue: defaultValue, set: func(w setting.Written) error {
		b, err := w.AsBool()
		return keep(into, b, err)
	}}
}

func integer[T int | int16 | int32](path string, into *T, defaultValue string, minimum, maximum T) key {
	return scalar(path, defaultValue, func(s string) error {
		n, err := strconv.ParseInt(s, 10, 64)
		if err != nil || n < int64(minimum) || n > int64(maximum) {
			return fmt.Errorf("write a whole number, %d to %d", minimum, maximum)
		}
		*into = T(n)
		return nil
	})
}

func size[T int32 | int64](path string, into *T, defaultValue string, minimum, maximum T) key {
	return scalar(path, defaultValue, func(s string) error {
		n, err := setting.SizeWithin(s, int64(minimum), int64(maximum))
		return keep(into, T(n), err)
	})
}

func duration(path string, into *time.Duration, defaultValue string, minimum, maximum time.Duration) key {
	return scalar(path, defaultValue, func(s string) error {
		d, err := setting.DurationWithin(s, minimum, maximum)
		return keep(into, d, err)
	})
}

func list(path string, into *[]string, check func(string) error) key {
	return key{path: path, shape: setting.List, set: func(w setting.Written) error {
		items, err := w.AsList()
		for i := range items {
			if err == nil {
				err = check(items[i])
			}
		}
		return keep(into, items, err)
	}}
}

// nonEmptyList defines a non-empty list. loader.check validates its items.
func nonEmptyList(path string, into *[]string, defaultValue string) key {
	return key{path: path, shape: setting.List, defaultValue: defaultValue, set: func(w setting.Written) error {
		items, err := w.AsList()
		if err == nil && len(items) == 0 {
			err = errors.New("must not be empty; omit the key for the default [" + defaultValue + "]")
		}
		return keep(into, items, err)
	}}
}

// pairs is a map, checked with other settings.
func pairs(path string, into *map[string]string) key {
	return key{path: path, shape: setting.Map, set: func(w setting.Written) error {
		m, err := w.AsMap()
		return keep(into, m, err)
	}}
}

func secret(path string, into *setting.Secret, check func(string) error) key {
	k := scalar(path, "", func(s string) error { return keep(into, setting.NewSecret(s), check(s)) })
	k.secret = true
	return k
}

// oneOf writes "a, b or c".
func oneOf(words []string) string {
	last := len(words) - 1
	if last == 0 {
		return words[0]
	}
	return strings.Join(words[:last], ", ") + " or " + words[last]
}

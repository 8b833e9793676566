package client

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"reflect"
	"strings"
	"unicode/utf8"
)

// checkUTF8 refuses a value that holds invalid UTF-8, as the server would. encoding/json
// replaces such bytes with U+FFFD, which turns different Latin-1 keys into one.
func checkUTF8(location string, value any) error {
	path, found := findInvalid(reflect.ValueOf(value))
	if !found {
		return nil
	}
	code := CodeQueryMalformed
	if strings.HasPrefix(location, "body") {
		code = CodeJSONMalformed
	}
	field := FieldError{Location: location + path, Message: "is not valid UTF-8"}
	return &Error{
		Type: "urn:dedup-ledger:problem:" + code, Title: "The request was not sent", Status: http.StatusBadRequest, Code: code,
		Detail: field.Location + ": " + field.Message, Errors: []FieldError{field},
	}
}

// findInvalid returns the JSON path of an invalid string in v, such as .items[3].key.
func findInvalid(v reflect.Value) (path string, found bool) {
	if !v.IsValid() || v.Type().Implements(reflect.TypeFor[json.Marshaler]()) {
		return "", false // nil, or a value that chooses its own encoding
	}
	switch v.Kind() {
	case reflect.String:
		return "", !utf8.ValidString(v.String())
	case reflect.Pointer, reflect.Interface:
		return findInvalid(v.Elem())
	case reflect.Struct:
		return findInvalidField(v)
	case reflect.Slice, reflect.Array:
		for i := 0; v.Type().Elem().Kind() != reflect.Uint8 && i < v.Len(); i++ {
			if path, found := findInvalid(v.Index(i)); found {
				return fmt.Sprintf("[%d]%s", i, path), true
			}
		}
	case reflect.Map:
		for name, value := range v.Seq2() {
			if _, found := findInvalid(name); found {
				return fmt.Sprintf("[%q]", name), true
			}
			if path, found := findInvalid(value); found {
				return fmt.Sprintf(".%v%s", name, path), true
			}
		}
	default: // holds no text
	}
	return "", false
}

func findInvalidField(v reflect.Value) (path string, found bool) {
	for field, value := range v.Fields() {
		tag := field.Tag.Get("json")
		if tag == "-" || !field.IsExported() && !field.Anonymous {
			continue
		}
		if path, found = findInvalid(value); !found {
			continue
		}
		name, _, _ := strings.Cut(tag, ",")
		if name == "" && field.Anonymous {
			return path, true
		}
		return "." + cmp.Or(name, field.Name) + path, true
	}
	return "", false
}

// checkValues is checkUTF8 for query parameters and headers.
func checkValues(location string, values map[string][]string) error {
	for name, all := range values {
		for _, value := range all {
			if err := checkUTF8(location, map[string]string{name: value}); err != nil {
				return err
			}
		}
	}
	return nil
}

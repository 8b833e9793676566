package connect

import (
	"errors"
	"strings"
)

// maxToken leaves room for JWTs with long group lists.
const maxToken = 64 << 10

var errNoToken = errors.New(`must hold only the token, in UTF-8, without JSON or "Bearer"`)

// ReadToken returns the bearer token in a file. Errors are *FileError.
func ReadToken(file string) (string, error) {
	const what = "token file"
	text, err := readFile(what, file, maxToken)
	if err != nil {
		return "", err
	}
	token := strings.TrimSpace(strings.TrimPrefix(string(text), "\ufeff"))
	switch {
	case token == "":
		return "", &FileError{what, file, errEmpty}
	case strings.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r > '~' || r == '"' }):
		return "", &FileError{what, file, errNoToken}
	}
	return token, nil
}

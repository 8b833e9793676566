package connect

import (
	"strings"

	"dedupledger/internal/base/setting"
)

// maxPassword leaves room for a token, which Microsoft Entra uses as the password.
const maxPassword = maxToken

// Password is a secret in the configuration, or the path of a file that holds
// it.
type Password struct {
	Inline setting.Secret
	File   string
}

// Read returns the current password, without trailing newlines, or an empty secret if
// none is set. It reads the file on every call. Errors are *FileError.
func (p Password) Read() (setting.Secret, error) {
	if p.File == "" {
		return p.Inline, nil
	}
	text, err := readFile("password file", p.File, maxPassword)
	if err != nil {
		return setting.Secret{}, err
	}
	password := strings.TrimRight(string(text), "\r\n")
	if password == "" {
		return setting.Secret{}, &FileError{"password file", p.File, errEmpty}
	}
	return setting.NewSecret(password), nil
}

// Reveal is Read for a client that takes a plain text.
func (p Password) Reveal() (string, error) {
	s, err := p.Read()
	return s.Reveal(), err
}

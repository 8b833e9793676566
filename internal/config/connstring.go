package config

import (
	"errors"
	"net/url"

	"dedupledger/internal/setting"
)

// ConnString is the URL with the password of the file, as it is now, in it: for
// a command that connects once.
func (p Postgres) ConnString() (setting.Secret, error) {
	password, err := p.Password.Read()
	if err != nil || password.Empty() {
		return p.URL, err
	}
	u, err := url.Parse(p.URL.Reveal())
	if err != nil {
		return setting.Secret{}, errors.New("postgres.url is not a valid URL")
	}
	u.User = url.UserPassword(u.User.Username(), password.Reveal())
	return setting.NewSecret(u.String()), nil
}

// Search is where searches go: the replica, if one is named. A URL without a
// password has that of the file.
func (p Postgres) Search() Postgres {
	if p.SearchURL.Empty() {
		return p
	}
	p.URL, p.SearchURL = p.SearchURL, setting.Secret{}
	if u, err := url.Parse(p.URL.Reveal()); err == nil {
		if _, own := u.User.Password(); own {
			p.Password.File = ""
		}
	}
	return p
}

package config

import (
	"errors"
	"net/url"

	"dedupledger/internal/setting"
)

// ConnString returns the URL with the password file's current content, for commands that
// connect once.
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

// Search returns the settings for search queries, using the replica if there is one. The
// password file applies unless the replica's URL has a password.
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

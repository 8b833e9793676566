package config

import (
	"errors"
	"fmt"
	"net/url"

	"dedupledger/internal/base/connect"
	"dedupledger/internal/base/setting"
)

// PasswordSource returns a function that gives the password for a new connection, or nil
// if the URL's own applies.
func (p Postgres) PasswordSource() func() (string, error) {
	switch {
	case p.AWSIAM:
		return iamTokens(&p)
	case p.Password.File == "":
		return nil
	}
	return func() (string, error) {
		password, err := p.Password.Reveal()
		if err != nil {
			return "", fmt.Errorf("reading postgres.password_file: %w", err)
		}
		return password, nil
	}
}

// ConnString returns the URL with the current password, for commands that connect once.
func (p Postgres) ConnString() (setting.Secret, error) {
	source := p.PasswordSource()
	if source == nil {
		return p.URL, nil
	}
	password, err := source()
	if err != nil {
		return setting.Secret{}, err
	}
	u, err := connect.ParsePostgresURL(p.URL.Reveal())
	if err != nil {
		return setting.Secret{}, errors.New("postgres.url is not a valid URL")
	}
	u.User = url.UserPassword(u.User.Username(), password)
	return setting.NewSecret(u.String()), nil
}

// Search returns the settings for search queries, using the replica if there is one. The
// password file or IAM applies unless the replica's URL has a password.
func (p Postgres) Search() Postgres {
	if p.SearchURL.Empty() {
		return p
	}
	p.URL, p.SearchURL = p.SearchURL, setting.Secret{}
	if hasPassword(p.URL) {
		p.Password.File, p.AWSIAM = "", false
	}
	return p
}

func hasPassword(text setting.Secret) bool {
	u, err := connect.ParsePostgresURL(text.Reveal())
	if err != nil {
		return false
	}
	_, has := u.User.Password()
	return has
}

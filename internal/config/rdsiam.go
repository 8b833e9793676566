package config

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"dedupledger/internal/awscreds"
	"dedupledger/internal/connect"
	"dedupledger/internal/setting"
)

const keyAWSIAM = "postgres.aws_iam"

// iamLogin returns what an IAM token for the URL is signed for.
func iamLogin(text setting.Secret) (endpoint, user string, err error) {
	u, err := connect.ParsePostgresURL(text.Reveal())
	switch {
	case err != nil || u.User.Username() == "" || u.Hostname() == "" || strings.ContainsAny(u.Host, ",/"):
		return "", "", errors.New("needs a user and exactly one host")
	case !slices.Contains([]string{"require", "verify-ca", "verify-full"}, u.Query().Get("sslmode")):
		return "", "", errors.New("needs sslmode=verify-full, verify-ca or require, because the token is sent as it is")
	}
	return net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "5432")), u.User.Username(), nil
}

// iamTokens signs a new token at each call, with cached AWS credentials.
func iamTokens(url setting.Secret) func() (string, error) {
	source := awscreds.New()
	return func() (token string, err error) {
		endpoint, user, err := iamLogin(url)
		if err == nil {
			token, err = awscreds.RDSToken(context.Background(), source, endpoint, user)
		}
		if err != nil {
			return "", fmt.Errorf("%s: %w", keyAWSIAM, err)
		}
		return token, nil
	}
}

func (l *loader) checkAWSIAM() {
	p := l.config.Postgres
	if !p.AWSIAM {
		return
	}
	if p.Password.File != "" || hasPassword(p.URL) {
		l.report(keyAWSIAM, keyAWSIAM, "true", "conflicts with postgres.password_file or a password in postgres.url; set only one")
	}
	check := func(path string, p Postgres) {
		if _, _, err := iamLogin(p.URL); err != nil && p.AWSIAM && l.ok(path) && l.written[path].Text != "" {
			l.report(path, path, "", "with "+keyAWSIAM+", "+err.Error())
		}
	}
	check("postgres.url", p)
	check("postgres.search_url", p.Search())
	check("archive.postgres_url", l.config.ForArchiving().Postgres)
}

package config

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"regexp"
	"slices"
	"strings"

	"dedupledger/internal/base/awscreds"
	"dedupledger/internal/base/connect"
)

const (
	keyAWSIAM      = "postgres.aws_iam"
	keyAWSIAMHosts = "postgres.aws_iam_hosts"
)

var rdsEndpoint = regexp.MustCompile(`^[A-Za-z0-9.-]+(:\d{1,5})?$`)

// iamLogin returns what an IAM token for the URL is signed for. RDS accepts only its own
// endpoint there. DNS cannot tell which that is: its aliases lead on to an EC2 name.
func iamLogin(p *Postgres) (endpoint, user string, err error) {
	u, err := connect.ParsePostgresURL(p.URL.Reveal())
	switch {
	case err != nil || u.User.Username() == "" || u.Hostname() == "" || strings.ContainsAny(u.Host, ",/"):
		return "", "", errors.New("needs a user and exactly one host")
	case !slices.Contains([]string{"require", "verify-ca", "verify-full"}, u.Query().Get("sslmode")):
		return "", "", errors.New("needs sslmode=verify-full, verify-ca or require, because the token is sent as it is")
	}
	host, port, _ := strings.Cut(p.AWSIAMHosts[u.Hostname()], ":")
	return net.JoinHostPort(cmp.Or(host, u.Hostname()), cmp.Or(port, u.Port(), "5432")), u.User.Username(), nil
}

// iamTokens signs a new token at each call, with cached AWS credentials.
func iamTokens(p *Postgres) func() (string, error) {
	source := awscreds.New()
	return func() (token string, err error) {
		endpoint, user, err := iamLogin(p)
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
		if len(p.AWSIAMHosts) > 0 {
			l.report(keyAWSIAMHosts, keyAWSIAMHosts, "", "needs "+keyAWSIAM)
		}
		return
	}
	for _, host := range slices.Sorted(maps.Keys(p.AWSIAMHosts)) {
		if endpoint := p.AWSIAMHosts[host]; !rdsEndpoint.MatchString(endpoint) || strings.Contains(host, ":") {
			l.report(keyAWSIAMHosts, keyAWSIAMHosts, host+": "+endpoint, "write the URL's host without port, and its RDS endpoint as host or host:port")
		}
	}
	if p.Password.File != "" || hasPassword(p.URL) {
		l.report(keyAWSIAM, keyAWSIAM, "true", "conflicts with postgres.password_file or a password in postgres.url; set only one")
	}
	check := func(path string, p Postgres) {
		if _, _, err := iamLogin(&p); err != nil && p.AWSIAM && l.ok(path) && l.written[path].Text != "" {
			l.report(path, path, "", "with "+keyAWSIAM+", "+err.Error())
		}
	}
	check("postgres.url", p)
	check("postgres.search_url", p.Search())
	check("archive.postgres_url", l.config.ForArchiving().Postgres)
}

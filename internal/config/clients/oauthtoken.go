package clients

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"dedupledger/internal/base/connect"
	"dedupledger/internal/config"
)

// assumedLifetime applies to a token without expires_in.
const assumedLifetime = time.Minute

// requestToken runs the client credentials grant. It rereads the secret and the CA file.
func requestToken(ctx context.Context, s *config.SASL) (token string, lifetime time.Duration, err error) {
	secret, err := s.Password.Reveal()
	if err != nil {
		return "", 0, err
	}
	trust, err := connect.TLS{CAFile: s.OAuth.CAFile}.Config("")
	if err != nil {
		return "", 0, err
	}
	client := &http.Client{
		Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: trust, DisableKeepAlives: true},
		// A redirect could carry the secret to another host.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	grant := clientcredentials.Config{ClientID: s.Username, ClientSecret: secret, TokenURL: s.OAuth.TokenURL.Reveal(), EndpointParams: url.Values{}}
	for name, value := range s.OAuth.Parameters {
		grant.EndpointParams.Set(name, value)
	}
	ctx, cancel := context.WithTimeout(context.WithValue(ctx, oauth2.HTTPClient, client), kafkaDial)
	defer cancel()
	issued, err := grant.Token(ctx)
	switch {
	case err != nil:
		return "", 0, explainToken(s, err)
	case issued.Expiry.IsZero():
		return issued.AccessToken, assumedLifetime, nil
	}
	return issued.AccessToken, time.Until(issued.Expiry), nil
}

func explainToken(s *config.SASL, err error) error {
	endpoint := "the token endpoint " + s.OAuth.TokenURL.Reveal() // validated to hold no password
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return noCredentials("the certificate of "+endpoint+" is not trusted: check kafka.sasl.token_ca_file", err, false)
	}
	if answer, ok := errors.AsType[*oauth2.RetrieveError](err); ok {
		// The body is left out, because it may repeat the request.
		status := answer.Response.StatusCode
		err = fmt.Errorf("HTTP %d, error code %.60q", status, answer.ErrorCode)
		if status < http.StatusInternalServerError && status != http.StatusTooManyRequests && status != http.StatusRequestTimeout {
			return noCredentials(fmt.Sprintf("%s refuses client %q: check kafka.sasl.token_url, kafka.sasl.username, its secret and kafka.sasl.token_parameters",
				endpoint, s.Username), err, false)
		}
	}
	return noCredentials(endpoint+" gives no token for Kafka: check it and kafka.sasl.token_url", err, true)
}

// credentialError does not unwrap, so that nobody takes its cause for a broker's failure.
type credentialError struct {
	error
	temporary bool
}

// Temporary tells franz-go whether to retry.
func (e credentialError) Temporary() bool { return e.temporary }

func noCredentials(sentence string, cause error, retriable bool) error {
	return &connect.Refusal{Sentence: sentence, Retriable: retriable, Err: credentialError{cause, retriable}}
}

package health

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"dedupledger/internal/config"
)

const (
	// askReadyWithin bounds the question: /readyz looks at no store.
	askReadyWithin = 3 * time.Second
	// maxReport of the answer is read; held partitions make it long.
	maxReport = 64 << 10
)

// Check asks the process that runs on this machine with this configuration
// for its /readyz. The error is what it answers where it is not ready.
func Check(ctx context.Context, c *config.Config) error {
	url, err := readyURL(c)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, askReadyWithin)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return fmt.Errorf("asking %s: %w", url, err)
	}
	client, err := askClient(c)
	if err != nil {
		return err
	}
	defer client.CloseIdleConnections()
	resp, err := client.Do(req)
	if err != nil {
		return fmt.Errorf("nobody answers: %w", err)
	}
	defer func() { _ = resp.Body.Close() }() // all that is wanted has been read
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxReport))
	if err != nil {
		return fmt.Errorf("reading the answer of %s: %w", url, err)
	}
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("not ready: %s", strings.TrimSpace(string(body)))
	}
	return nil
}

// askClient takes, with http.tls, no certificate but the configured one: it may be of
// another name than loopback, and of an authority that nobody here knows.
func askClient(c *config.Config) (*http.Client, error) {
	transport := &http.Transport{}
	if c.HTTP.TLS.Enabled() && c.HTTP.OpsListen == "" {
		ours, err := c.HTTP.TLS.Config()
		if err != nil {
			return nil, err
		}
		transport.TLSClientConfig = &tls.Config{
			MinVersion:         tls.VersionTLS12,
			InsecureSkipVerify: true, //nolint:gosec // VerifyConnection does
			VerifyConnection: func(s tls.ConnectionState) error {
				if !bytes.Equal(s.PeerCertificates[0].Raw, ours.Certificates[0].Certificate[0]) {
					return errors.New("its certificate is not that of http.tls.cert_file")
				}
				return nil
			},
		}
	}
	return &http.Client{Transport: transport}, nil
}

// readyURL is where a process of this configuration listens. One that listens on
// every address is asked by loopback.
func readyURL(c *config.Config) (string, error) {
	scheme, listen := "http", c.HTTP.OpsListen
	if listen == "" {
		listen = c.HTTP.Listen
		if c.HTTP.TLS.Enabled() {
			scheme = "https"
		}
	}
	if listen == "" {
		return "", errors.New("http.listen is empty: this process tells nobody whether it is ready; set it, for example to 127.0.0.1:8080")
	}
	host, port, err := net.SplitHostPort(listen)
	if err != nil {
		return "", fmt.Errorf("http.listen %q: %w", listen, err)
	}
	switch host {
	case "", "0.0.0.0":
		host = "127.0.0.1"
	case "::":
		host = "::1"
	}
	return scheme + "://" + net.JoinHostPort(host, port) + "/readyz", nil
}

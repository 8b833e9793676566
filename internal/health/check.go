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
	// checkTimeout can be short, because /readyz queries no service.
	checkTimeout = 3 * time.Second
	// maxReport limits the body, which grows with blocked partitions.
	maxReport = 64 << 10
)

// Check requests /readyz of the local process with this configuration. If it is not
// ready, the error holds the response.
func Check(ctx context.Context, c *config.Config) error {
	url, err := readyURL(c)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return fmt.Errorf("asking %s: %w", url, err)
	}
	client, err := checkClient(c)
	if err != nil {
		return err
	}
	defer client.CloseIdleConnections()
	resp, err := client.Do(req)
	if err != nil {
		return fmt.Errorf("the process is unreachable: %w", err)
	}
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxReport))
	if err != nil {
		return fmt.Errorf("reading the response from %s: %w", url, err)
	}
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("not ready: %s", strings.TrimSpace(string(body)))
	}
	return nil
}

// checkClient pins the configured certificate, which may neither name loopback nor have
// a known CA.
func checkClient(c *config.Config) (*http.Client, error) {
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
					return errors.New("its certificate does not match http.tls.cert_file")
				}
				return nil
			},
		}
	}
	return &http.Client{Transport: transport}, nil
}

// readyURL returns the URL of /readyz, using loopback for a wildcard address.
func readyURL(c *config.Config) (string, error) {
	scheme, listen := "http", c.HTTP.OpsListen
	if listen == "" {
		listen = c.HTTP.Listen
		if c.HTTP.TLS.Enabled() {
			scheme = "https"
		}
	}
	if listen == "" {
		return "", errors.New("http.listen is empty: this process does not serve /readyz; set it, for example to 127.0.0.1:8080")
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

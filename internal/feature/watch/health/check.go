package health

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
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

func checkClient(c *config.Config) (*http.Client, error) {
	if c.HTTP.OpsListen != "" {
		return &http.Client{Transport: &http.Transport{}}, nil
	}
	transport, err := LocalTransport(c)
	return &http.Client{Transport: transport}, err
}

// LocalTransport connects to http.listen. It pins the configured certificate, which may
// neither name loopback nor have a known CA.
func LocalTransport(c *config.Config) (*http.Transport, error) {
	if !c.HTTP.TLS.Enabled() {
		return &http.Transport{}, nil
	}
	text, err := os.ReadFile(c.HTTP.TLS.CertFile) // the caller may not be allowed to read the key
	if err != nil {
		return nil, fmt.Errorf("http.tls.cert_file: %w", err)
	}
	ours, rest := pem.Decode(text)
	for ours != nil && ours.Type != "CERTIFICATE" {
		ours, rest = pem.Decode(rest)
	}
	return &http.Transport{TLSClientConfig: &tls.Config{
		MinVersion:         tls.VersionTLS12,
		InsecureSkipVerify: true, //nolint:gosec // VerifyConnection does
		VerifyConnection: func(s tls.ConnectionState) error {
			if ours == nil || !bytes.Equal(s.PeerCertificates[0].Raw, ours.Bytes) {
				return errors.New("its certificate does not match http.tls.cert_file")
			}
			return nil
		},
	}}, nil
}

func readyURL(c *config.Config) (string, error) {
	switch {
	case c.HTTP.OpsListen != "":
		return LocalURL(c.HTTP.OpsListen, false) + "/readyz", nil
	case c.HTTP.Listen != "":
		return LocalURL(c.HTTP.Listen, c.HTTP.TLS.Enabled()) + "/readyz", nil
	}
	return "", errors.New("http.listen is empty: this process does not serve /readyz; set it, for example to 127.0.0.1:8080")
}

// LocalURL returns the URL of a validated listen address, using loopback for a wildcard.
func LocalURL(listen string, secure bool) string {
	host, port, _ := net.SplitHostPort(listen)
	switch host {
	case "", "0.0.0.0":
		host = "127.0.0.1"
	case "::":
		host = "::1"
	}
	if secure {
		return "https://" + net.JoinHostPort(host, port)
	}
	return "http://" + net.JoinHostPort(host, port)
}

package devservices

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
)

// Keycloak is a native Keycloak server with the realm "hub".
type Keycloak struct{ Server }

// Issuer is the realm's URL.
func (k *Keycloak) Issuer() string { return "http://" + k.Addr() + "/realms/hub" }

// StartKeycloak starts Keycloak on loopback, without clustering, and imports the JSON of the
// realm "hub".
func (s *Services) StartKeycloak(ctx context.Context, realm []byte) (*Keycloak, error) {
	installed := s.Tool("keycloak")
	script, err := os.ReadFile(filepath.Join(installed, "bin", "kc.sh"))
	if err != nil {
		return nil, absent("Keycloak is not installed: run internal/devservices/install.sh --long")
	}
	home, err := s.folder("keycloak")
	if err != nil {
		return nil, err
	}
	// Keycloak keeps its data beside its script, so each server gets a copy of that.
	err = errors.Join(
		os.MkdirAll(filepath.Join(home, "bin"), 0o700), os.MkdirAll(filepath.Join(home, "data", "import"), 0o700),
		os.WriteFile(filepath.Join(home, "bin", "kc.sh"), script, 0o700), os.WriteFile(filepath.Join(home, "data", "import", "hub-realm.json"), realm, 0o600))
	for _, name := range []string{"conf", "lib", "providers", "themes"} {
		err = errors.Join(err, os.Symlink(filepath.Join(installed, name), filepath.Join(home, name)))
	}
	if err != nil {
		return nil, fmt.Errorf("preparing Keycloak's folder: %w", err)
	}
	server := &Keycloak{Server{name: "keycloak", folder: home, dispose: syscall.SIGKILL}}
	server.arrange = func(ports []int) (unit, error) {
		return command{
			path: filepath.Join(home, "bin", "kc.sh"),
			args: []string{
				"start", "--optimized", "--import-realm", "--cache=local", "--hostname=http://" + address(ports[0]),
				"--http-enabled=true", "--http-host=" + loopback, "--http-port=" + strconv.Itoa(ports[0]),
			},
			environ: []string{"PATH=" + os.Getenv("PATH"), "HOME=" + home, "JAVA_OPTS=-Xmx768m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Djava.net.preferIPv4Stack=true"},
			dir:     home, log: filepath.Join(home, "keycloak.log"), orphaned: syscall.SIGKILL, asked: syscall.SIGTERM,
		}, nil
	}
	server.ready = server.serving
	s.onClose(server.Close)
	return server, server.launch(ctx, 1)
}

func (k *Keycloak) serving(ctx context.Context) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, k.Issuer()+"/.well-known/openid-configuration", http.NoBody)
	if err != nil {
		return err
	}
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("the realm's configuration returned %s", response.Status)
	}
	return nil
}

package devservices

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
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
	if _, err := os.Stat(installed); err != nil {
		return nil, absent("Keycloak is not installed: run internal/dev/devservices/install.sh --long")
	}
	java, err := exec.LookPath("java")
	if err != nil {
		return nil, absent("java is not on PATH")
	}
	home, err := s.folder("keycloak")
	if err != nil {
		return nil, err
	}
	imports := filepath.Join(home, "data", "import")
	err = errors.Join(os.MkdirAll(imports, 0o700), os.WriteFile(filepath.Join(imports, "hub-realm.json"), realm, 0o600))
	for _, name := range []string{"conf", "lib", "providers", "themes"} {
		err = errors.Join(err, os.Symlink(filepath.Join(installed, name), filepath.Join(home, name)))
	}
	if err != nil {
		return nil, fmt.Errorf("preparing Keycloak's folder: %w", err)
	}
	server := &Keycloak{Server{name: "keycloak", folder: home, dispose: syscall.SIGKILL}}
	server.arrange = func(ports []int) (unit, error) {
		return command{
			path: java, // with the options of bin/kc.sh, whose JVM would outlive a killed script
			args: []string{
				"-Xmx768m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Djava.net.preferIPv4Stack=true", "-Duser.language=en", "-Duser.country=US",
				"--add-opens=java.base/java.util=ALL-UNNAMED", "--add-opens=java.base/java.util.concurrent=ALL-UNNAMED", "--add-opens=java.base/java.security=ALL-UNNAMED",
				"-Djava.util.concurrent.ForkJoinPool.common.threadFactory=io.quarkus.bootstrap.forkjoin.QuarkusForkJoinWorkerThreadFactory",
				"-Djava.util.logging.manager=org.jboss.logmanager.LogManager", "-Dpicocli.disable.closures=true",
				"-Dkc.home.dir=" + home, "-Djboss.server.config.dir=" + filepath.Join(home, "conf"),
				"-cp", filepath.Join(home, "lib", "quarkus-run.jar"), "io.quarkus.bootstrap.runner.QuarkusEntryPoint",
				"start", "--optimized", "--import-realm", "--cache=local", "--hostname=http://" + address(ports[0]),
				"--http-enabled=true", "--http-host=" + loopback, "--http-port=" + strconv.Itoa(ports[0]),
			},
			environ: []string{"HOME=" + home},
			dir:     home, log: filepath.Join(home, "keycloak.log"), orphaned: syscall.SIGKILL, asked: syscall.SIGTERM,
		}, nil
	}
	server.ready = func(ctx context.Context) error {
		return answersOK(ctx, server.Issuer()+"/.well-known/openid-configuration")
	}
	s.onClose(server.Close)
	return server, server.launch(ctx, 1)
}

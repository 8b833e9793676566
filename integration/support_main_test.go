package integration

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"testing"

	"dedupledger/integration/leaks"
	"dedupledger/integration/ledgerdb"
	"dedupledger/integration/program"
	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/devservices/docker"
	"dedupledger/internal/dev/rig"
)

// shared is what all tests of a run use. TestMain sets it before the first test
// and no test changes it: Go gives TestMain no other way to hand it over.
var shared *suite

type suite struct {
	services *devservices.Services
	template *ledgerdb.Template
	server   func() (*ledgerdb.Server, error) // prepares it, once
	proxied  kafkaProxy
	binary   func() (string, error) // builds the program, once
}

func TestMain(m *testing.M) { os.Exit(run(m)) }

func run(m *testing.M) int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	s, err := newSuite(ctx)
	if err != nil {
		stop()
		fmt.Fprintln(os.Stderr, "integration:", err)
		return 1
	}
	shared = s
	fmt.Println(s.services.Describe())
	code := s.run(ctx, m)
	stop()
	s.proxied.close()
	if err := errors.Join(s.template.Drop(context.Background()), s.services.Close()); err != nil {
		fmt.Fprintln(os.Stderr, "integration:", err)
		code = max(code, 1)
	}
	if err := leaks.Find(); err != nil {
		fmt.Fprintln(os.Stderr, "integration:", err)
		code = max(code, 1)
	}
	return code
}

// interrupted is the exit code of what SIGINT or SIGTERM has ended.
const interrupted = 130

// run runs the tests. An interrupt ends the services first: containers do not
// end with their parent.
func (s *suite) run(ctx context.Context, m *testing.M) int {
	done := make(chan struct{})
	watched := make(chan struct{})
	go func() {
		defer close(watched)
		select {
		case <-done:
		case <-ctx.Done():
			fmt.Fprintln(os.Stderr, "integration: interrupted")
			if err := s.services.Close(); err != nil {
				fmt.Fprintln(os.Stderr, "integration:", err)
			}
			os.Exit(interrupted)
		}
	}()
	code := m.Run()
	close(done)
	<-watched
	return code
}

func newSuite(ctx context.Context) (*suite, error) {
	services, err := devservices.Start(ctx, devservices.Options{Connect: docker.Connect})
	if err != nil {
		return nil, err
	}
	template, err := ledgerdb.NewTemplate(ctx, services, migrateWithProgram)
	if err != nil {
		return nil, errors.Join(err, services.Close())
	}
	server := sync.OnceValues(func() (*ledgerdb.Server, error) { return ledgerdb.NewServer(ctx, services, migrateWithProgram) })
	return &suite{services: services, template: template, server: server, binary: program.Path}, nil
}

// migrateWithProgram does not call package migrations, because a mutant changes only the program's SQL.
func migrateWithProgram(ctx context.Context, url string) error {
	binary, err := program.Path()
	if err != nil {
		return err
	}
	return rig.Program{Path: binary}.Migrate(ctx, url)
}

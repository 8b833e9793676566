package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/devservices"
)

// worker has a PostgreSQL server and a port, and runs one sequence at a time.
type worker struct {
	services *devservices.Services
	program  string
	postgres *devservices.Postgres
	database *devservices.Database
	migrated string // a copy of the server with an empty ledger
	listen   string // the filter's address
}

func newWorker(ctx context.Context, services *devservices.Services, program string) (*worker, error) {
	port, err := devservices.FreePort()
	if err != nil {
		return nil, err
	}
	w := &worker{services: services, program: program, listen: fmt.Sprintf("127.0.0.1:%d", port)}
	// A small server starts quickly. Copies are read from the page cache, so they need no fsync.
	if w.postgres, err = services.StartPostgres(ctx, "fsync=off", "shared_buffers=16MB", "max_connections=60", "autovacuum=off"); err != nil {
		return nil, err
	}
	if w.database, err = w.postgres.CreateDatabase(ctx, "dedup"); err != nil {
		return nil, err
	}
	for _, name := range []string{"template0", "template1"} { // half the files of each copy
		if err := errors.Join(w.exec(ctx, "alter database "+name+" is_template false"), w.exec(ctx, "drop database "+name)); err != nil {
			return nil, err
		}
	}
	migrate := exec.CommandContext(ctx, program, "migrate", "up")
	migrate.Env = environment("DEDUP_POSTGRES_URL=" + w.database.OwnerURL)
	if said, err := migrate.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("migrating: %w\n%s", err, said)
	}
	w.migrated, err = w.copyData(ctx)
	return w, err
}

// copyData returns the path of a copy of the server.
func (w *worker) copyData(ctx context.Context) (string, error) {
	if err := w.exec(ctx, "checkpoint"); err != nil {
		return "", err
	}
	return w.postgres.CopyData()
}

func (w *worker) exec(ctx context.Context, sql string, args ...any) error {
	return execAt(ctx, w.database.AdminURL, sql, args...)
}

func execAt(ctx context.Context, url, sql string, args ...any) error {
	db, err := pgx.Connect(ctx, url)
	if err != nil {
		return err
	}
	_, err = db.Exec(ctx, sql, args...)
	return errors.Join(err, db.Close(ctx))
}

// environment is ours with these variables in place of the program's own.
func environment(variables ...string) []string {
	for _, v := range os.Environ() {
		if !strings.HasPrefix(v, "DEDUP_") {
			variables = append(variables, v)
		}
	}
	return variables
}

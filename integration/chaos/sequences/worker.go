package main

import (
	"bytes"
	"context"
	"errors"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/rig"
)

// worker has a PostgreSQL server and a port, and runs one sequence at a time.
type worker struct {
	services *devservices.Services
	program  string
	postgres *devservices.Postgres
	database *devservices.Database
	migrated string // a copy of the server with an empty ledger
	listen   string // the filter's address
	noRedis  bool
	split    bool

	retiresAll bool // the program has topics retire --all

	steady        *steadyOptions
	beforeUpgrade string // like migrated, with the schema of steady.previous
}

// smallServer starts quickly. Copies are read from the page cache, so they need no fsync.
func smallServer() []string {
	return []string{"fsync=off", "shared_buffers=16MB", "max_connections=60", "autovacuum=off", "wal_retrieve_retry_interval=5s"}
}

func newWorker(ctx context.Context, services *devservices.Services, program string, steady *steadyOptions) (*worker, error) {
	listen, err := rig.FreeAddress()
	if err != nil {
		return nil, err
	}
	w := &worker{services: services, program: program, listen: listen, steady: steady}
	help, _ := rig.Program{Path: program}.Cmd(ctx, "topics", "retire", "--help").Output() // migrate reports a broken program
	w.retiresAll = bytes.Contains(help, []byte("--all"))

	start := services.StartPostgres
	if steady != nil {
		start = services.StartReplicable
	}
	if w.postgres, err = start(ctx, smallServer()...); err != nil {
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
	if steady != nil {
		if w.beforeUpgrade, err = w.migrate(ctx, steady.previous); err != nil {
			return nil, err
		}
	}
	w.migrated, err = w.migrate(ctx, program)
	return w, err
}

// migrate returns the path of a copy of the server with the program's schema.
func (w *worker) migrate(ctx context.Context, program string) (string, error) {
	if err := (rig.Program{Path: program}).Migrate(ctx, w.database.OwnerURL); err != nil {
		return "", err
	}
	return w.copyData(ctx)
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

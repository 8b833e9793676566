package app

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"dedupledger/internal/config"
	"dedupledger/internal/core/installation"
	"dedupledger/internal/feature/archive"
	"dedupledger/internal/feature/archive/store"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
	"dedupledger/ledger/hot"
	"dedupledger/migrations"
)

const (
	archiveInterval = time.Hour
	evictTimeout    = 10 * time.Second
)

// archiveStore returns nil if no archive is configured.
func archiveStore(c *config.Archive) (store.Store, error) {
	if !c.Configured() {
		return nil, nil
	}
	if c.Dir != "" {
		return store.NewDir(c.Dir), nil
	}
	s := &c.S3
	bucket := &store.S3Config{Endpoint: s.Endpoint, Bucket: s.Bucket, Prefix: s.Prefix, Region: s.Region, StorageClass: s.StorageClass, ObjectLock: s.ObjectLock}
	bucket.Encryption, bucket.KMSKeyID = s.Encryption, s.KMSKeyID
	if s.AccessKey.File != "" {
		bucket.Keys = func() (string, string, error) {
			access, accessErr := s.AccessKey.Reveal()
			secret, secretErr := s.SecretKey.Reveal()
			return access, secret, errors.Join(accessErr, secretErr)
		}
	}
	return store.NewS3(bucket)
}

// WithArchive connects to the archive and PostgreSQL for the duration of do.
func WithArchive(ctx context.Context, cfg *config.Config, log *slog.Logger, do func(*archive.Archive) error) error {
	return withArchive(ctx, cfg, nil, log, do)
}

func withArchive(ctx context.Context, cfg *config.Config, servers *cold.Servers, log *slog.Logger, do func(*archive.Archive) error) error {
	s, err := archiveStore(&cfg.Archive)
	if err != nil {
		return err
	}
	owner := cfg.ForArchiving()
	c := commandConfig(owner, "dedup archive", log)
	c.NoStatementCache = false // the connection is direct
	c.Servers = servers
	conn, err := cold.Connect(ctx, c)
	if err != nil {
		return ExplainPostgres(owner.Postgres, err)
	}
	defer func() {
		_ = conn.Close(context.WithoutCancel(ctx))
		<-conn.PgConn().CleanupDone() // an interrupted statement is canceled in the background
	}()
	if err := checkOwnerURL(ctx, conn, cfg, log); err != nil {
		return err
	}
	if err := migrations.Check(ctx, conn); err != nil {
		return err
	}
	return do(&archive.Archive{
		Conn: conn, Store: s, KeepOnline: cfg.Months.Keep, Retention: cfg.Archive.Keep, AllowEphemeral: cfg.Archive.AllowEphemeral, Actor: "archive job",
		MayChange: func(ctx context.Context) error {
			home, err := installation.Read(ctx, conn)
			if err != nil {
				return err
			}
			return refuseReplaced(ctx, cfg, home, log)
		},
	})
}

// runArchive archives all due months once.
func (a *app) runArchive(ctx context.Context, log *slog.Logger) (outcomes []archive.Outcome, err error) {
	err = withArchive(ctx, a.Config, a.cold.Servers(), log, func(a *archive.Archive) error {
		a.Progress = func(step string, done, total int64) {
			if done == 0 {
				log.Info("archiving", "step", step, "total", total)
			}
		}
		outcomes, err = a.Run(ctx, archive.RunOptions{})
		return err
	})
	return outcomes, err
}

// EraseTenant runs `dedup tenant erase`.
func EraseTenant(ctx context.Context, cfg *config.Config, a *archive.Archive, o *archive.EraseOptions, log *slog.Logger) (*archive.Erasure, error) {
	if err := requireOneDatabase(ctx, a.Conn, cfg, log); err != nil {
		return nil, err
	}
	if !o.DryRun { // a restored database may lack a legal hold
		if warning := RepeatLostDecisions(ctx, cfg, log); warning != "" {
			log.Warn("the operator receipts were not read", "why", warning)
		}
	}
	if len(cfg.Redis.Addrs) == 0 {
		log.Warn("redis.addrs is not set, so cache entries stop answering but are not erased; if the running processes use Redis, set it here too")
		o.Evict = func(ctx context.Context, keys []ledger.Key) error {
			return cold.OutdateCacheIn(ctx, a.Conn, keys[0].Scope)
		}
		return a.EraseTenant(ctx, o)
	}
	home, err := installation.Read(ctx, a.Conn)
	if err == nil && !o.DryRun {
		err = home.Check()
	}
	if err != nil {
		return nil, err
	}
	hot.RouteLibraryLog(log)
	c := hotConfig(cfg, home.Cache.String(), log)
	c.Timeout = evictTimeout
	h, err := hot.Open(c)
	if err != nil {
		return nil, err
	}
	defer func() { _ = h.Close() }()
	o.Evict = h.Evict
	return a.EraseTenant(ctx, o)
}

func (a *app) archiveSearcher() (*archive.Searcher, error) {
	s, err := archiveStore(&a.Config.Archive)
	return archive.NewSearcher(a.cold, s, a.Config.HTTP.SearchTimeout, a.Log.With("component", "archive")), err
}

func (a *app) watchArchive(ctx context.Context) {
	job := &archive.Job{Ledger: a.cold, KeepOnline: a.Config.Months.Keep, Interval: archiveInterval, Registry: a.reg, Log: a.Log.With("component", "archive")}
	if a.Config.Archive.Enabled {
		job.Archive = func(ctx context.Context) ([]archive.Outcome, error) { return a.runArchive(ctx, job.Log) }
	}
	job.Register()
	if a.Config.Archive.Configured() {
		a.background(ctx, "archive", job.Run)
	}
}

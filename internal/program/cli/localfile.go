package cli

import (
	"context"
	"errors"
	"os"

	"dedupledger/client"
	"dedupledger/internal/base/setting"
	"dedupledger/internal/config"
	"dedupledger/internal/program/app"
)

// localFile is the configuration that `dedup init` writes by default.
const localFile = "dedup.yaml"

// skipsLocalFile reports whether the working directory has a configuration although none is named.
func (p *program) skipsLocalFile() bool {
	_, err := os.Stat(localFile)
	return p.file() == "" && err == nil
}

// selectLocalFile makes the local file the configuration, unless another is named.
func (p *program) selectLocalFile() {
	if p.skipsLocalFile() {
		p.progress("using ./%s", localFile)
		p.configFile = localFile
	}
}

// loadForTrial leaves the local file unread if the flags suffice, because `dedup try` is for topics
// and clusters that no file describes yet. With --against it needs the current rules.
func (t *tryCommand) loadForTrial(required string) (*config.Config, error) {
	if t.against != "" || !t.skipsLocalFile() {
		return t.loadHub(required)
	}
	_, _, err := config.Load("", t.environ, required)
	if problems, _ := errors.AsType[setting.Problems](err); problems.Incomplete() {
		return t.loadHub(required)
	}

	t.progress("./%[1]s was not read; to use it, pass -c %[1]s", localFile)
	t.configFile = os.DevNull
	defer func() { t.configFile = "" }()
	return t.loadHub(required)
}

// warnOfUnusedRules compares the local file with the rules of its ledger, if it is the server's file.
func (p *program) warnOfUnusedRules(ctx context.Context, server *apiClient) {
	if !p.skipsLocalFile() {
		return
	}
	cfg, _, err := config.Load(localFile, p.environ, "postgres.url")
	if err != nil || !p.isFileOf(ctx, server, cfg) || app.ResolvePreset(ctx, cfg) != nil {
		return
	}
	set, err := cfg.Rules()
	if err != nil {
		return
	}
	if warning, _ := app.UseActiveRules(ctx, cfg, set); warning != "" { // the status itself needs no database login
		p.note("warning: the rules in ./%s are not in force: %s", localFile, warning)
	}
}

// isFileOf is false if --server names another installation than the configuration's.
func (p *program) isFileOf(ctx context.Context, server *apiClient, cfg *config.Config) bool {
	defer func(was transport) { *server.transport = was }(*server.transport)
	server.transport.installation = p.expectedServer(cfg).Encode()
	_, err := server.Whoami(ctx)
	refused, is := errors.AsType[*client.Error](err)
	return !is || refused.Code != client.CodeOtherInstallation
}

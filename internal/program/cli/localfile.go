package cli

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"dedupledger/client"
	"dedupledger/internal/base/setting"
	"dedupledger/internal/config"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/program/app"
	"dedupledger/internal/program/command/doctor"
)

// localFile is the configuration that `dedup init` writes by default.
const localFile = "dedup.yaml"

// skipsLocalFile reports whether the working directory has a configuration although none is named.
func (p *program) skipsLocalFile() bool {
	_, err := os.Stat(localFile)
	return p.file() == "" && err == nil
}

// fallBackToLocalFile selects the local file if loading without it has missed a required setting.
func (p *program) fallBackToLocalFile(err error) bool {
	if problems, _ := errors.AsType[setting.Problems](err); !problems.Incomplete() || !p.skipsLocalFile() {
		return false
	}
	p.progress("using ./%s", localFile)
	p.configFile = localFile
	return true
}

// selectFileOfRun selects the local file wherever `dedup run` would.
func (p *program) selectFileOfRun() {
	_, _, err := config.Load(p.file(), p.environ)
	p.fallBackToLocalFile(err)
}

// noteLocalFile tells the user of a command that can do without the local file.
func (p *program) noteLocalFile() {
	if found := p.skippedRules(); len(found) > 0 {
		p.note("warning: %s; %s", found[0].Text, found[0].Repair)
	} else if p.skipsLocalFile() {
		p.progress("./%[1]s was not read; to use it, pass -c %[1]s", localFile)
	}
}

const useLocalFile = "start the filter with `dedup run -c " + localFile + "`, or `export DEDUP_CONFIG=" + localFile + "` for all commands. " +
	"If a filter has run without these key rules, first run `dedup config activate -c " + localFile + "`"

// hasUnreadRules reports whether a command with these required settings would leave the local file
// unread, although that has other rules than the environment alone. Reading it instead would
// change the verdicts of installations that are in use.
func (p *program) hasUnreadRules(required ...string) bool {
	if !p.skipsLocalFile() {
		return false
	}
	without, _, err := config.Load("", p.environ, required...)
	if err != nil {
		return false // the command reads the file, or fails
	}
	with, _, err := config.Load(localFile, p.environ, required...)
	if err != nil {
		return true // a faulty file can have any rules
	}
	return !sameRules(with, without)
}

// sameRules compares the settings that decide keys, windows and splitting.
func sameRules(a, b *config.Config) bool {
	return (a.Preset == rules.PresetAuto) == (b.Preset == rules.PresetAuto) &&
		app.FlowsDigest(a) == app.FlowsDigest(b) &&
		a.Topics.Intake == b.Topics.Intake &&
		fingerprintOf(a) == fingerprintOf(b)
}

func fingerprintOf(cfg *config.Config) string {
	set, err := cfg.Rules()
	if err != nil {
		return ""
	}
	keyRules := set.KeyRules(cfg.InputKeyRules()...)
	return keyRules.Fingerprint()
}

// refuseUnreadRules stops a command that would write to the ledger under rules that its user may not mean.
func (p *program) refuseUnreadRules(c *cobra.Command) error {
	if !p.hasUnreadRules("postgres.url") {
		return nil
	}
	return usage(c, fmt.Errorf("nothing was changed: ./%[1]s has other rules than the environment, and is not read because DEDUP_POSTGRES_URL is set.\n"+
		"To use the file, pass -c %[1]s or export DEDUP_CONFIG=%[1]s. To use only the environment, pass -c %[2]s", localFile, os.DevNull))
}

// skippedRules warns if the local file has other rules, and `dedup run` would not read it here.
func (p *program) skippedRules() doctor.Findings {
	if !p.hasUnreadRules(config.ForRun) {
		return nil
	}
	return doctor.Findings{{
		Level: doctor.Warn, Area: "rules", Repair: useLocalFile,
		Text: fmt.Sprintf("the rules in ./%s are not in force: the file is not read, because the environment has every required setting", localFile),
	}}
}

// warnOfRulesUnreadByServe covers the environments that are enough for `dedup serve`, but not for
// `dedup run`. In the others, noteLocalFile has warned.
func (p *program) warnOfRulesUnreadByServe() {
	if p.hasUnreadRules(config.RequiredByAPI()...) && !p.hasUnreadRules(config.ForRun) {
		p.note("warning: the rules in ./%[1]s are not in force: the file is not read, because the environment has every required setting; "+
			"start the server with `dedup serve -c %[1]s`", localFile)
	}
}

// warnOfUnusedRules asks the server whether it has the local file's rules. This process's
// environment says nothing about the one in which the server was started.
func (p *program) warnOfUnusedRules(ctx context.Context, server *apiClient) {
	if !p.skipsLocalFile() {
		return
	}
	cfg, _, err := config.Load(localFile, p.environ, "topics.raw") // has a default, so no setting is required
	if err != nil || cfg.Preset == rules.PresetAuto || len(cfg.Flows) == 0 && cfg.Preset != rules.PresetHub {
		return
	}
	defer func(was transport) { *server.transport = was }(*server.transport)
	expected := p.expectedServer(cfg)
	differs := func() bool {
		server.transport.installation = expected.Encode()
		_, err := server.Whoami(ctx)
		refused, is := errors.AsType[*client.Error](err)
		return is && refused.Code == client.CodeOtherInstallation
	}
	if differs() {
		return // --server names an installation that the file is not for
	}
	if expected.Set(app.SettingFlows, app.FlowsDigest(cfg)); differs() {
		p.note("warning: the rules in ./%s are not in force, unless you have activated them: "+
			"the server was started without that file, or before it changed; %s", localFile, useLocalFile)
		p.noteTopicsToRestartFor(cfg)
	}
}

// noteTopicsToRestartFor names the topics that an activation does not add to a running filter.
func (p *program) noteTopicsToRestartFor(cfg *config.Config) {
	if fixed := slices.Sorted(maps.Keys(cfg.Topics.Scopes)); len(fixed) > 0 {
		p.note("Even after an activation, running filters need a restart to read a new topic of topics.scopes: %s", strings.Join(fixed, ", "))
	}
}

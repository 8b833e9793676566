package cli

import (
	"context"
	"errors"
	"maps"
	"os"
	"slices"
	"strings"

	"dedupledger/client"
	"dedupledger/internal/base/setting"
	"dedupledger/internal/config"
	"dedupledger/internal/keys/rules"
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

const useLocalFile = "start the filter with `dedup run -c " + localFile + "`. " +
	"If a filter has run without these key rules, first run `dedup config activate`"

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

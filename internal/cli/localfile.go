package cli

import (
	"context"
	"errors"
	"fmt"
	"os"

	"go.yaml.in/yaml/v3"

	"dedupledger/client"
	"dedupledger/internal/app"
	"dedupledger/internal/command/doctor"
	"dedupledger/internal/config"
	"dedupledger/internal/rules"
	"dedupledger/internal/setting"
	"dedupledger/internal/setting/yamlfile"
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

// skippedRules warns if the local file has rules, and `dedup run` would not read it here.
// Reading it instead would change the verdicts of installations that are in use.
func (p *program) skippedRules() doctor.Findings {
	if !p.skipsLocalFile() {
		return nil
	}
	var file struct { // its other settings need not be valid
		Preset string
		Flows  []yaml.Node
	}
	text, err := yamlfile.Read(localFile, 4<<20)
	if err != nil || yaml.Unmarshal(text, &file) != nil || len(file.Flows) == 0 && file.Preset != rules.PresetHub {
		return nil
	}
	if _, _, err := config.Load("", p.environ, config.ForRun); err != nil {
		return nil
	}
	return doctor.Findings{{
		Level: doctor.Warn, Area: "rules", Repair: useLocalFile,
		Text: fmt.Sprintf("the rules in ./%s are not in force: the file is not read, because the environment has every required setting", localFile),
	}}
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
		p.note("warning: the rules in ./%s are not in force: the server was started without that file, or before it changed; %s", localFile, useLocalFile)
	}
}

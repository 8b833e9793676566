package setup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/config"
	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

// fixScope gives the topics the scope of --scope. Only those of the raw pattern can have an intake topic.
func (i *Init) fixScope(names []string) error {
	router, err := i.cfg.Router()
	if err != nil || i.Scope == "" {
		return err
	}
	for _, name := range names {
		switch scope, fixed := router.FixedScope(name); {
		case !router.IsRaw(name):
			return fmt.Errorf("--scope: %q does not match topics.raw, %s", name, i.cfg.Topics.Names.Raw)
		case !fixed:
			i.addition.Scopes, i.cfg.Topics.Scopes = with(i.addition.Scopes, name, i.Scope), with(i.cfg.Topics.Scopes, name, i.Scope)
		case scope.String() != i.Scope:
			return fmt.Errorf("--scope: %s already belongs to %s; name a new topic", name, scope)
		}
	}
	return nil
}

// addIntake turns the split stage on, unless a setting has done so.
func (i *Init) addIntake() error {
	const path = "topics.intake"
	switch {
	case i.Split && len(i.Keyed) > 0:
		return errors.New("--split is for a hub's EDIFACT and X12 files, and cannot be combined with --id")
	case i.NoSplit && i.cfg.Topics.Intake != "":
		return errors.New("--split=false contradicts topics.intake; remove one of them")
	case !i.Split:
		return nil
	case i.cfg.Topics.Intake == "":
		i.cfg.Topics.Intake = config.DefaultIntake
	case i.cfg.Places[path].Line > 0: // in the file
		return nil
	}
	i.write(path, i.cfg.Topics.Intake)
	_, err := i.cfg.Router()
	return err
}

// write adds a setting to the new or the existing file.
func (i *Init) write(path, value string) {
	switch i.cfg.Places[path] = (setting.Place{Name: "dedup init"}); {
	case i.unsaved != nil:
		i.unsaved[path] = value
	case i.addition.Settings == nil:
		i.addition.Settings = Settings{path: value}
	default:
		i.addition.Settings[path] = value
	}
}

// chooseRules gives a new hub the preset with splitting. A ledger that is in use keeps its rules, unless --split changes them.
func (i *Init) chooseRules(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	active, err := i.ActiveRules(ctx, i.cfg)
	if err != nil {
		return err
	}
	i.active = active
	c, asked := i.cfg, i.cfg.Preset
	if i.NoSplit && !c.IsSet("topics.intake") && active.Empty {
		i.write("topics.intake", "") // or the next init would turn it on
	}
	isNewFile := i.unsaved != nil
	isNew := isNewFile || len(i.Keyed) == 0 && active.Empty
	if asked == rules.PresetAuto || isNew && !c.IsSet("preset") {
		if err := i.CheckNewHub(ctx, c, active); err != nil {
			return err
		}
	}
	switch {
	case asked == rules.PresetAuto:
		c.FollowLedger(active)
	case isNewFile && len(i.Keyed) > 0 && !c.IsSet("preset"):
		i.write("preset", rules.PresetAuto) // so that a later topic of EDI files gets the preset
		c.FollowLedger(active)
	case isNew && (asked == rules.PresetHub || !c.IsSet("preset")):
		c.FollowLedger(active)
		if c.Preset == rules.PresetHub || asked == rules.PresetHub {
			i.writePreset()
		}
	}
	if stored, _ := rules.ParseKeyRules(active.Text); isNewFile { // doctor reports rules that cannot be read
		i.addition.keepIDs(c, stored)
		err = errors.Join(i.addition.keepAliases(c, stored), i.saveInput())
	}
	err = errors.Join(err, i.splitWithoutPreset())

	startsHub := isNew && len(i.Keyed) == 0 || i.firstFiles && c.Preset == rules.PresetHub
	i.keepsWindow = startsHub && c.KeepCleanForWindow()
	return err
}

// splitWithoutPreset lets an older hub find a document in another batch.
func (i *Init) splitWithoutPreset() error {
	if !i.Split {
		return nil
	}
	switch i.added = append(i.added, "the split stage"); {
	case i.cfg.Preset == rules.PresetHub:
	case i.cfg.BuiltinRules && !hasAliases(i.cfg):
		i.write("preset", rules.PresetHub) // also in place of none or auto
		i.writePreset()
	default:
		return i.addition.addSplitRule(i.cfg)
	}
	return nil
}

// writePreset writes those of its settings that the file lacks.
func (i *Init) writePreset() {
	c, before := i.cfg, len(i.addition.Settings)
	c.Preset = rules.PresetHub
	for path, value := range map[string]string{"preset": c.Preset, "channels": strings.Join(c.Channels, ","), "topics.intake": c.Topics.Intake} {
		if !c.IsSet(path) && value != "" {
			i.write(path, value)
		}
	}
	if len(i.addition.Settings) > before {
		i.added = append(i.added, "preset: hub")
	}
	i.chosePreset = true
}

// describeHub says what clean's retention costs, and where files go.
func (i *Init) describeHub(router *topics.Router, report *topics.Report) {
	kept := i.cfg.Topics.Create.CleanRetention
	if n := slices.IndexFunc(report.Created, func(t topics.NewTopic) bool {
		return router.Kind(t.Name) == topics.KindClean && t.Settings["retention.ms"] == strconv.FormatInt(kept.Milliseconds(), 10)
	}); n >= 0 && i.keepsWindow {
		i.Progress("clean keeps messages for %s, so each GB a day takes up to %d GB of Kafka's disks (topics.create.clean_retention)",
			setting.FormatDuration(kept), int(kept/(24*time.Hour))*report.Created[n].Replication)
	}

	var intakes []string
	isChanged := i.Split || i.unsaved != nil || len(i.addition.Settings) > 0
	for _, t := range slices.Concat(report.Created, report.Present) {
		if raw := router.RawOf(t.Name); raw != "" && len(i.Keyed) == 0 && (isChanged || slices.Contains(i.added, raw)) {
			intakes = append(intakes, t.Name)
		}
	}
	if len(intakes) > 0 {
		i.Progress("EDI files go to %s, where they are split into single documents", strings.Join(intakes, ", "))
	}
	if (i.chosePreset || i.firstFiles && i.cfg.Preset == rules.PresetHub) && len(i.Keyed) == 0 {
		i.Progress("a tenant's EDI document passes once, on whichever of the flows %s it comes (channels)", strings.Join(i.cfg.Channels, ", "))
	}
}

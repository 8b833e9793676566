package setup

import (
	"errors"
	"slices"
	"strconv"
	"time"

	"dedupledger/internal/setting"
	"dedupledger/topics"
)

// addIntake turns the split stage on, unless a setting has done so.
func (i *Init) addIntake() error {
	const path, template = "topics.intake", "intake.{raw}"
	switch {
	case i.Split && len(i.Keyed) > 0:
		return errors.New("--split is for a hub's EDIFACT and X12 files, and cannot be combined with --key")
	case !i.Split:
		return nil
	case i.cfg.Topics.Intake == "":
		i.cfg.Topics.Intake = template
	case i.cfg.Places[path].Line > 0: // in the file
		return nil
	}
	if i.unsaved != nil {
		i.unsaved[path] = i.cfg.Topics.Intake
	} else {
		i.addition.Settings = Settings{path: i.cfg.Topics.Intake}
	}
	_, err := i.cfg.Router()
	return err
}

// keepCleanForWindow lets a new hub compare a late correction with its original.
func (i *Init) keepCleanForWindow() error {
	const path = "topics.create.clean_retention"
	if i.unsaved == nil || len(i.Keyed) > 0 || i.unsaved[path] != "" {
		return nil
	}
	set, err := i.cfg.Rules()
	if err != nil {
		return err
	}
	if _, longest := set.Windows(); longest.Value > i.cfg.Topics.Create.CleanRetention {
		i.cfg.Topics.Create.CleanRetention, i.unsaved[path], i.keepsWindow = longest.Value, setting.FormatDuration(longest.Value), true
	}
	return nil
}

// describeHub says what clean's retention costs, and where gateways must write.
func (i *Init) describeHub(router *topics.Router, report *topics.Report) {
	kept := i.cfg.Topics.Create.CleanRetention
	if n := slices.IndexFunc(report.Created, func(t topics.NewTopic) bool {
		return router.Kind(t.Name) == topics.KindClean && t.Settings["retention.ms"] == strconv.FormatInt(kept.Milliseconds(), 10)
	}); n >= 0 && i.keepsWindow {
		i.Progress("clean keeps messages for the longest window, %s, so that a late correction can be compared with its original;\n"+
			"  each GB a day then takes up to %d GB of Kafka's disks (topics.create.clean_retention)",
			setting.FormatDuration(kept), int(kept/(24*time.Hour))*report.Created[n].Replication)
	}
	for _, t := range slices.Concat(report.Created, report.Present) {
		if raw := router.RawOf(t.Name); raw != "" && (i.Split || slices.Contains(i.added, raw)) {
			i.Progress("gateways write to %s; the filter splits their batches into %s", t.Name, raw)
		}
	}
}

package doctor

import (
	"context"
	"fmt"

	"dedupledger/internal/config/rollout"
	"dedupledger/internal/core/msgkey"
)

// Rules compares the configured rules with the active ones.
type Rules struct {
	Ours      string   // fingerprint of the configuration
	Active    string   // "" where none is
	Refused   string   // why a process with this configuration does not filter, or ""
	Unused    string   // how the active rules differ from the configuration, in words
	Empty     bool     // the ledger has no keys yet
	Outdated  bool     // the ledger uses an older key version
	Adds      bool     // the configuration alters no key, so its first filter activates it
	Version   int      // the ledger's key version
	Observing []string // rules that are not enforced, in words
}

// AskRules reads the key version, and whether the ledger is empty.
func AskRules(ctx context.Context, q Querier, r *Rules) error {
	if err := q.QueryRow(ctx, "select not exists (select from dedup_position) and not exists (select from dedup_scope)").Scan(&r.Empty); err != nil {
		return fmt.Errorf("checking whether the ledger is empty: %w", err)
	}
	if err := q.QueryRow(ctx, "select coalesce((rules->0->'set'->'key_version'->>0)::integer, 1) from dedup_meta").Scan(&r.Version); err != nil {
		return fmt.Errorf("reading the key version: %w", err)
	}
	return nil
}

// Judge reports mismatched and unenforced rules.
func (r *Rules) Judge() (fs Findings) {
	switch {
	case r.Active == "" && r.Empty:
		fs.add(OK, areaRules, "", "fingerprint %s; no rules are active yet: the first process activates its own", r.Ours)
	case r.Adds:
		fs.add(OK, areaRules, "", "fingerprint %s alters no key: the first filter with this configuration activates it", r.Ours)
	case r.Refused != "":
		fs.add(Fail, areaRules, "dedup config activate --dry-run, or use the configuration of the active rules", "%s", r.Refused)
	case r.Unused != "":
		fs.add(Warn, areaRules, rollout.UnusedRepair, "%s", r.Unused)
	default:
		fs.add(OK, areaRules, "", "fingerprint %s is active", r.Active)
	}
	if r.Outdated {
		faults := "opens no PDF, .p7m or gzip, compares raw bytes by default and gives some distinct documents one key"
		if r.Version == int(msgkey.Version3) {
			faults = "holds routine changes of orders and schedules for review, lets some changed payments pass and misses some repeats of Debezium"
		} else if r.Version == int(msgkey.Version4) {
			faults = "under the preset holds the repair of a malformed time, and passes claims and IDocs that are issued again"
		} else if r.Version == int(msgkey.Version5) {
			faults = "under the preset overlooks documents in AS4 packages and ZIP files, payment files and declared types"
		} else if r.Version == int(msgkey.Version6) {
			faults = "under the preset refuses packages of documents and other files, sends reminders to review, and passes regenerated payment files"
		} else if r.Version == int(msgkey.Version7) {
			faults = "under the preset separates some attachments from their documents, and passes NACHA runs that come again with new numbers"
		} else if r.Version == int(msgkey.Version8) {
			faults = "passes Debezium's repeats after a failover of MySQL, holds changes without a log position, and confuses headers that differ in case"
		} else if r.Version == int(msgkey.Version9) {
			faults = "holds some changes of MySQL's compressed transactions, and under the preset passes invoices of unsplit batches and reports on a second channel twice"
		}
		fs.add(Warn, areaRules, "upgrade all processes, then run dedup config activate (docs/operator/older-hubs.md#key-versions)",
			"the ledger uses key version %d, which %s; version %d does not", r.Version, faults, msgkey.CurrentVersion())
	}
	for _, rule := range r.Observing {
		fs.add(Warn, areaRules, "set mode: enforce once the marked duplicates look correct", "%s is only observed: duplicates go to the clean topic, marked by dedup-status", rule)
	}
	return fs
}

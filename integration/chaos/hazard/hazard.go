// Package hazard holds the faults that the campaign and the sequences share.
package hazard

import "strings"

// SlowCommits makes each transaction that writes a position commit 0.7 s late, as a distant
// standby would: it keeps its locks meanwhile. FastCommits ends that.
const (
	SlowCommits = `
create function slow_commit() returns trigger language plpgsql as $$
begin
    if current_setting('hazard.slept', true) is distinct from 'yes' then
        perform set_config('hazard.slept', 'yes', true), pg_sleep(0.7);
    end if;
    return null;
end $$;
create constraint trigger slow_commit after update on dedup_position initially deferred for each row execute function slow_commit()`
	FastCommits = `drop function slow_commit cascade`
)

// LockedOut counts how often a filter's log says that it dropped a batch for a stuck scope lock.
// Slow commits alone are no reason for that.
func LockedOut(log []byte) int { return strings.Count(string(log), "a ledger scope is locked") }

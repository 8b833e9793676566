package kubernetes

import (
	"reflect"
	"regexp"
	"slices"
	"strings"

	"dedupledger/internal/config"
)

// upkeep: the CronJob runs daily, as the owner, with an environment that is enough.
func (m *manifests) upkeep(say sayer) {
	cron := &m.months.Spec
	say(!regexp.MustCompile(`^\d+ \d+ \* \* \*$`).MatchString(cron.Schedule), "the CronJob's schedule %q is not daily", cron.Schedule)
	say(cron.ConcurrencyPolicy != "Forbid", "the CronJob does not keep to one run at a time")
	ours, migration := &cron.JobTemplate.Spec.Template.Spec, &m.jobs[0].Spec.Template.Spec
	same := reflect.DeepEqual(ours.Volumes, migration.Volumes)
	for _, e := range migration.Containers[0].Env {
		same = same && slices.Contains(ours.Containers[0].Env, e)
	}
	say(!same, "the CronJob does not connect as the migration does")
	environ := []string{"DEDUP_POSTGRES_URL=postgres://dedup_owner@postgres/dedup"} // its own names files of the pod
	for _, e := range ours.Containers[0].Env {
		if !strings.HasPrefix(e.Name, "DEDUP_POSTGRES_") {
			environ = append(environ, e.Name+"="+e.Value)
		}
	}
	_, _, err := config.Load("", environ, "postgres.url")
	say(err != nil, "the CronJob's environment: %v", err)
}

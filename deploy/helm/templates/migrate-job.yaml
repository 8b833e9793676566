{{ include "dedup.setupJob" (dict "root" . "component" "migrate" "role" "owner" "weight" 1 "args" "migrate, up" "deadline" .Values.jobs.migrationDeadlineSeconds) }}

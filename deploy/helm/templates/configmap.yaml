{{ include "dedup.role" (dict "root" . "role" "app") }}
---
{{ include "dedup.role" (dict "root" . "role" "owner" "suffix" "-owner") }}

# The API token "local" for docker compose --profile serve. For local use only.
tokens:
  - {name: local, sha256: "25bf8e1a2393f1108d37029b3df5593236c755742ec93465bbafa9b290bddcf6", tenants: ["*"], roles: [register, read, operate, payload]}

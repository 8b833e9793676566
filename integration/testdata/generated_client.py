"""Call the API through the client that TestGeneratedPythonClient generates."""

import os
import sys

from generated import AuthenticatedClient
from generated.api.default import check_and_register, find_registrations, key_of
from generated.models import CheckRequest
from generated.types import File

client = AuthenticatedClient(os.environ["DEDUP_SERVER"], os.environ["DEDUP_TOKEN"])
with open(sys.argv[1], "rb") as payload:
    found = key_of.sync(client=client, body=File(payload))
for attempt in ("1", "2"):
    request = CheckRequest(
        scope="edifact", key=found.key, payload_sha_256=found.sha256, attempt=attempt
    )
    verdict = check_and_register.sync(client=client, body=request)
    print(verdict.status)
page = find_registrations.sync(
    client=client, key=found.key, since=verdict.first_seen_at
)
print("found", len(page.items))

"""What the API does by design and OpenAPI cannot say. Any other finding is a failure."""

import re

import schemathesis
from schemathesis.core.failures import AcceptedNegativeData
from schemathesis.openapi.checks import RejectedPositiveData

# Details of a 422 to a request that fits the schema.
BEYOND_A_SCHEMA = [
    # Parameters that exclude or need each other.
    r"one of q, key|must have either places|needs place, sha256, or|cannot be combined with (scope|status|format|q, key)|required unless scope|requires (place|groupBy)",
    r"query\.topic: needs scope|required unless topic|names another tenant than the filter's",
    # Each line is a header.
    r"query\.headers: must have each header",
    # The configuration says which topics there are.
    r"\.topic: names no (topic that this hub filters|raw topic that this client can see)",
    # The attempt comes in the body or in a header, and format=json needs a header.
    r"send the attempt that registered|differs from attempt in the body|header\.x-dedup-pointers",
    # The limit depends on since, until and by together.
    r"has more than 2000 periods",
    # The rules of the flow decide.
    r"durability: must be strict|same document with other content|would send this document to dead-letter",
    # The limit counts bytes, maxLength characters.
    r"key: has \d+ bytes",
    # The braces of a glob must match; partition and offset must fit 32 and 64 bits.
    r"query\.tenant: must be|(query|body)\.(place|original): must be",
]

# A selection is free text, checked against the configuration and the other fields.
BAD_SELECTION = r"is not a raw topic|cannot replay to|give either a time range|\.(topic|toTopic|since|last|until|tenant|flow|key|cursor|reasonCode|partner|status): "

# A replay's range must be in order and hold records; its globs and key have a grammar of their own.
BAD_REPLAY = r"reversed|is named twice|has no partition|the range is empty|tenant or flow: |the key is blank"


def beyond_a_schema(case, problem):
    detail = problem.get("detail", "")
    if "the cursor belongs to another query" in detail:
        return bool((case.body if case.method == "POST" else case.query or {}).get("cursor"))  # only the server makes cursors
    if problem["code"] == "reason.missing":
        return not case.body["reason"].strip()  # dialects of patterns differ on what a blank is
    if case.path in ("/v1/replays", "/v1/redrive", "/v1/review/dismiss") and re.search(BAD_SELECTION, detail):
        return True
    if case.path == "/v1/replays" and re.search(BAD_REPLAY, detail):
        return True
    return any(re.search(pattern, detail) for pattern in BEYOND_A_SCHEMA)


@schemathesis.hook
def filter_failure(ctx, failure, case, response):
    if isinstance(failure, RejectedPositiveData) and response.status_code == 422:
        return not beyond_a_schema(case, response.json())
    if isinstance(failure, AcceptedNegativeData) and case.path.endswith("/batch"):
        # A wrong item is refused in its own result, under status 200.
        return not any("code" in result for result in response.json().get("results", []))
    return True

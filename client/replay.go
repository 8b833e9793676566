package client

// Values of Replay.State.
const (
	ReplayDryRun      = "dry_run"
	ReplayRunning     = "running"
	ReplayInterrupted = "interrupted" // its command ended early; running it again resumes
	ReplayCancelled   = "cancelled"
	ReplayFailed      = "failed"
	ReplayDone        = "done"
)

// ReplaySelection says which records a replay sends, and where. It has either Since or Offsets.
type ReplaySelection struct {
	Topic   string   `json:"topic" example:"raw-ingest.as2" doc:"a raw or clean topic"`
	Since   string   `json:"since,omitempty" nullable:"true" format:"date-time" doc:"in a clean topic, the first time of delivery; in a raw topic, the first record timestamp"`
	Until   string   `json:"until,omitempty" nullable:"true" format:"date-time" doc:"exclusive; default: the end of the topic at the first start"`
	Offsets []string `json:"offsets,omitempty" nullable:"true" pattern:"^[0-9]{1,9}:[0-9]{1,18}-[0-9]{1,18}$" doc:"instead of times: PARTITION:FIRST-LAST, inclusive, one per partition"`
	Tenant  string   `json:"tenant,omitempty" nullable:"true" doc:"a tenant or a glob"`
	Flow    string   `json:"flow,omitempty" nullable:"true" doc:"a flow or a glob"`
	Key     string   `json:"key,omitempty" nullable:"true" doc:"only the records with this message key"`
	Partner string   `json:"partner,omitempty" nullable:"true" doc:"only this partner, as in the review queue"`
	Type    string   `json:"type,omitempty" nullable:"true" doc:"only this type, as in the header dedup-type"`
	ToTopic string   `json:"toTopic,omitempty" nullable:"true" doc:"default: the clean topic"`
	NewID   bool     `json:"newId,omitempty" nullable:"true" doc:"give each record a new dedup-id, so that consumers process it again"`
	Again   bool     `json:"again,omitempty" nullable:"true" doc:"with newId: also send a version whose successor is not in the replay"`
}

// ReplayRequest is the body of POST /v1/replays.
type ReplayRequest struct {
	ID string `json:"id,omitempty" nullable:"true" pattern:"^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$" doc:"each record is sent once per ID; default: derived from the selection and the reason"`
	ReplaySelection
	Last   string `json:"last,omitempty" nullable:"true" example:"1h" doc:"instead of since: a period before the first start. The same request later is then the same replay, as with dedup replay --since 1h"`
	Rate   int    `json:"rate,omitempty" nullable:"true" minimum:"0" doc:"records per second; default: unlimited"`
	Reason string `json:"reason" minLength:"1" maxLength:"1000" pattern:"^[^\\x00-\\x1f\\x7f]*$" example:"clean topic was deleted" doc:"why you are doing this, for the audit log"`
	DryRun bool   `json:"dryRun,omitempty" nullable:"true" doc:"count the records without sending them"`
}

// ReplayCounts counts the selected records by their original verdict.
type ReplayCounts struct {
	_ struct{} `additionalProperties:"true"`

	New      int64 `json:"new" doc:"sent and committed, unless this is a dry run"`
	Seen     int64 `json:"seen"`
	Drift    int64 `json:"drift"`
	Invalid  int64 `json:"invalid"`
	Unjudged int64 `json:"unjudged" doc:"not sent, because the ledger has no verdict for them, or their partner or type is unknown"`
	Released int64 `json:"released" required:"false" doc:"released duplicates and corrections, which are sent too; also counted in seen or drift"`
	Outdated int64 `json:"outdated,omitempty" required:"false" doc:"not sent, because with a new dedup-id they would undo a later version"`
	Rejected int64 `json:"rejected,omitempty" required:"false" doc:"not sent, because the consumer has rejected them"`
	LeftOut  int64 `json:"leftOut,omitempty" required:"false" doc:"not sent, because they were delivered in the period, but their raw records have timestamps outside it"`
}

// Sent counts the records that a replay sends.
func (c *ReplayCounts) Sent() int64 { return c.New + c.Released }

// Replay is the state of a replay.
type Replay struct {
	_ struct{} `additionalProperties:"true"`

	ID string `json:"id"`
	ReplaySelection
	State     string       `json:"state" enum:"dry_run,running,interrupted,cancelled,failed,done"`
	Actor     string       `json:"actor"`
	Reason    string       `json:"reason"`
	StartedAt Time         `json:"startedAt"`
	Done      int64        `json:"done" doc:"offsets read"`
	Total     int64        `json:"total" doc:"offsets to read"`
	Counts    ReplayCounts `json:"counts"`
	Notes     []string     `json:"notes,omitempty" nullable:"false" doc:"what retention has deleted, and the first unjudged, outdated and rejected records"`
	Error     string       `json:"error,omitempty" doc:"why it failed"`

	Shortfall string `json:"shortfall,omitempty" doc:"why a finished replay or dry run has sent less than it was asked for"`
	Repeated  bool   `json:"repeated,omitempty" doc:"in the answer to a start: this replay was done before, so nothing is sent"`
	Overlap   string `json:"overlap,omitempty" doc:"in the answer to a first start or its dry run: the earlier replay that has sent records of this range to the same topic"`

	SentBefore int64 `json:"sentBefore,omitempty" doc:"in the dry run of an unfinished replay: how many of the counted records it has sent already"`
}

// ReplayList is the response of GET /v1/replays.
type ReplayList struct {
	_ struct{} `additionalProperties:"true"`

	Items []Replay `json:"items" nullable:"false" doc:"at most 100: running replays, then the newest"`
}

// CancelRequest is the body of POST /v1/replays/{id}/cancel.
type CancelRequest struct {
	Reason string `json:"reason" minLength:"1" maxLength:"1000" pattern:"^[^\\x00-\\x1f\\x7f]*$" example:"wrong range" doc:"why you are doing this, for the audit log"`
	DryRun bool   `json:"dryRun,omitempty" nullable:"true" doc:"return the replay without stopping it"`
}

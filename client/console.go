package client

// Identity is the response of GET /v1/whoami.
type Identity struct {
	_ struct{} `additionalProperties:"true"`

	Client     string   `json:"client"`
	Actor      string   `json:"actor" doc:"the name that audit events record"`
	Roles      []string `json:"roles" nullable:"false"`
	AllTenants bool     `json:"allTenants"`
	Tenant     string   `json:"tenant,omitempty" doc:"present for a single-tenant client"`
}

// Totals is the response of GET /v1/totals.
type Totals struct {
	_ struct{} `additionalProperties:"true"`

	Periods  []PeriodCounts `json:"periods" nullable:"false" doc:"sums over all selected scopes, oldest first; scope is empty"`
	Scopes   []PeriodCounts `json:"scopes" nullable:"false" doc:"sums of the 500 busiest scopes; at is the last period with traffic"`
	Searched SearchRange    `json:"searched" doc:"since and until, widened to whole periods"`

	Windows map[string][]FlowWindow `json:"windows" doc:"by scope, under the current rules; the first entry that matches a key applies"`
}

// FlowWindow is the window that a flow gives some of its keys.
type FlowWindow struct {
	_ struct{} `additionalProperties:"true"`

	Keys   string `json:"keys" doc:"key glob; * matches all remaining keys"`
	Window string `json:"window" example:"30d"`
	Topic  string `json:"topic,omitempty" doc:"its raw topic, if the flow's topics have different windows"`
}

// Values of Finding.Level.
const (
	LevelOK   = "ok"
	LevelWarn = "warn"
	LevelFail = "FAIL"
)

// Finding is the result of one health check.
type Finding struct {
	_ struct{} `additionalProperties:"true"`

	Level  string `json:"level" enum:"ok,warn,FAIL"`
	Area   string `json:"area"`
	Text   string `json:"text"`
	Repair string `json:"repair,omitempty" doc:"a command or an instruction"`
}

// Findings is the response of GET /v1/status and POST /v1/doctor.
type Findings struct {
	_ struct{} `additionalProperties:"true"`

	At    Time         `json:"at" doc:"when the checks ran"`
	Items []Finding    `json:"items" nullable:"false"`
	Lag   []TopicLag   `json:"lag,omitempty" nullable:"false" doc:"status only: every raw topic, as Kafka reports it"`
	Group *FilterGroup `json:"group,omitempty" doc:"status only: the filter's consumer group, if Kafka describes it"`

	Consumers []ConsumerGroup `json:"consumers,omitempty" nullable:"false" doc:"status only: the groups on each clean topic that this server may describe"`

	Recovery *RecoveryProgress `json:"recovery,omitempty" doc:"status only: present while PostgreSQL lacks records that Kafka has committed"`
}

// RecoveryProgress is what a recovery has left to do, in all processes together.
type RecoveryProgress struct {
	_ struct{} `additionalProperties:"true"`

	Offsets     int64   `json:"offsets" doc:"raw offsets that are left; a transaction marker counts as one"`
	Partitions  int     `json:"partitions" doc:"raw partitions that have some left"`
	SecondsLeft float64 `json:"secondsLeft,omitempty" doc:"at the pace of the last minute at most; absent if nothing was recovered in that time"`
}

// TopicLag is the backlog of a raw topic.
type TopicLag struct {
	_ struct{} `additionalProperties:"true"`

	Topic         string  `json:"topic"`
	Offsets       int64   `json:"offsets" doc:"from the first waiting record to the last stable offset, summed over partitions; a transaction marker counts as one"`
	OldestSeconds float64 `json:"oldestSeconds" doc:"age of the oldest waiting record, by its timestamp; 0 if none waits or it was not read"`
	Oldest        string  `json:"oldest,omitempty" doc:"topic/partition/offset of that record"`
	OldestAt      *Time   `json:"oldestAt,omitempty" doc:"its timestamp"`
	OldestScope   string  `json:"oldestScope,omitempty" doc:"its tenant:flow, if it has a valid one"`
}

// FilterGroup is the filter's consumer group.
type FilterGroup struct {
	_ struct{} `additionalProperties:"true"`

	Name    string        `json:"name"`
	State   string        `json:"state" example:"Stable"`
	Members []GroupMember `json:"members" nullable:"false"`
}

// GroupMember is a session of a filter, or another client that has joined its group.
type GroupMember struct {
	_ struct{} `additionalProperties:"true"`

	Client     string `json:"client"`
	Host       string `json:"host"`
	Filter     bool   `json:"filter" doc:"false for another kind of consumer"`
	Partitions int    `json:"partitions"`
}

// ConsumerGroup is a group that has an offset or a member on a clean topic.
type ConsumerGroup struct {
	_ struct{} `additionalProperties:"true"`

	Topic     string   `json:"topic"`
	Group     string   `json:"group"`
	State     string   `json:"state" example:"Stable"`
	Clients   []string `json:"clients" nullable:"false" doc:"the distinct client IDs of its members on this topic"`
	Lag       int64    `json:"lag" doc:"committed records after its offsets, without transaction markers and aborted records"`
	LagAtMost bool     `json:"lagAtMost,omitempty" doc:"the backlog is too large to read, so lag counts offsets and is an upper bound"`
}

// FlowWarnings is the response of GET /v1/flows/warnings.
type FlowWarnings struct {
	_ struct{} `additionalProperties:"true"`

	Items []Finding `json:"items" nullable:"false"`
}

// TopicLines is the response of GET /v1/flows/topics.
type TopicLines struct {
	_ struct{} `additionalProperties:"true"`

	Items []TopicLine `json:"items" nullable:"false"`
}

// TopicLine says what becomes of the records of one raw topic.
type TopicLine struct {
	_ struct{} `additionalProperties:"true"`

	Topic    string `json:"topic"`
	Listed   bool   `json:"listed" doc:"it has an entry in topics.ids"`
	ID       string `json:"id" doc:"where its records have their ID"`
	Compared string `json:"compared" doc:"whose IDs are compared"`
	Clean    string `json:"clean" doc:"its clean topic"`

	Tenant  string       `json:"tenant" doc:"where its records have their tenant"`
	ScopeIn string       `json:"scopeIn,omitempty" doc:"where each record names its tenant:flow, if it does: record-key or header:NAME"`
	Flow    string       `json:"flow,omitempty" doc:"the flow of all its records"`
	Scope   string       `json:"scope,omitempty" doc:"the tenant:flow of all its records"`
	Windows []FlowWindow `json:"windows" nullable:"false" doc:"of its scope, or else of a flow that has no rule of its own"`
}

// Names is the response of GET /v1/names.
type Names struct {
	_ struct{} `additionalProperties:"true"`

	Scopes []string `json:"scopes" nullable:"false" doc:"the caller's first 5000 of tenant:flow that have had a message"`
	Topics []string `json:"topics" nullable:"false" doc:"raw topics; empty without access to all tenants"`

	Tenants map[string]string `json:"tenants,omitempty" doc:"the caller's first 5000 tenants that are stored under a hash: for each hash, the name that its producer wrote"`

	Documents bool `json:"documents" doc:"the hub has documents or files, and not only messages with their producers' IDs"`
	Senders   bool `json:"senders" doc:"some of the hub's messages name a partner"`
	Feeds     bool `json:"feeds" doc:"the hub has an answer for a feed, or lately a feed's held file"`
}

// ArchivedMonth is one export of a month to the archive.
type ArchivedMonth struct {
	_ struct{} `additionalProperties:"true"`

	Month       string `json:"month" example:"2025-08"`
	Part        int    `json:"part"`
	State       string `json:"state" enum:"exported,archived,expired" doc:"exported: still in PostgreSQL too"`
	Rows        int64  `json:"rows"`
	Bytes       string `json:"bytes" doc:"64-bit integer"`
	CreatedAt   Time   `json:"createdAt"`
	RetainUntil Time   `json:"retainUntil"`
}

// ArchivedMonths is the response of GET /v1/archive.
type ArchivedMonths struct {
	_ struct{} `additionalProperties:"true"`

	Items []ArchivedMonth `json:"items" nullable:"false" doc:"oldest first"`
}

// FileKeys is the response of POST /v1/file-keys.
type FileKeys struct {
	_ struct{} `additionalProperties:"true"`

	SHA256 string   `json:"sha256"`
	Keys   []string `json:"keys" nullable:"false" doc:"every key that an extractor finds without headers or flow settings"`

	Parts      int      `json:"parts,omitempty" doc:"into how many parts the split stage cuts the file"`
	PartHashes []string `json:"partHashes,omitempty" nullable:"false" doc:"the SHA-256 of the first 100 parts"`
	PartKeys   []string `json:"partKeys,omitempty" nullable:"false" doc:"their keys, or the file's, under message_level: message"`
}

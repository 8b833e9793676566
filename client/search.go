package client

import "github.com/google/uuid"

// SearchRange is what was looked through.
type SearchRange struct {
	_ struct{} `additionalProperties:"true"`

	Since      Time     `json:"since"`
	Until      Time     `json:"until"`
	Archive    bool     `json:"archive" doc:"whether archived months were among it"`
	NotCovered []string `json:"notCovered" nullable:"false" doc:"months, as 2026-11, that a search by prefix did not finish: none of their rows is among the items"`
}

// Origin is who registered a message, or sent this copy. Numbers that may exceed 2^53
// are strings.
type Origin struct {
	_ struct{} `additionalProperties:"true"`

	Gate      string `json:"gate" enum:"kafka,api,import"`
	Topic     string `json:"topic,omitempty" doc:"as it was called when it was read last"`
	TopicID   string `json:"topicId,omitempty" format:"uuid" doc:"Kafka's id of the topic"`
	Partition *int32 `json:"partition,omitempty"`
	Epoch     *int32 `json:"epoch,omitempty" doc:"leader epoch"`
	Offset    string `json:"offset,omitempty" doc:"a number of 64 bits"`
	Client    string `json:"client,omitempty" doc:"of a call; of an import the file's name"`
	Attempt   string `json:"attempt,omitempty"`
}

// Registration is a row of the ledger.
type Registration struct {
	_ struct{} `additionalProperties:"true"`

	ID              uuid.UUID `json:"id" format:"uuid" doc:"dedup-id of the accepted message"`
	Scope           string    `json:"scope" doc:"where the key is unique: tenant:flow, or tenant:namespace"`
	Key             string    `json:"key"`
	AliasOf         string    `json:"aliasOf,omitempty" doc:"primary key of the message, where this is a further one"`
	Flow            string    `json:"flow"`
	PayloadSHA256   string    `json:"payloadSha256"`
	CanonicalSHA256 string    `json:"canonicalSha256,omitempty"`
	HashMode        string    `json:"hashMode"`
	FirstSeenAt     Time      `json:"firstSeenAt"`
	LastSeenAt      Time      `json:"lastSeenAt"`
	ExpiresAt       Time      `json:"expiresAt" doc:"end of the window"`
	ClosedAt        *Time     `json:"closedAt,omitempty" doc:"when the window was closed before"`
	ClosedBy        string    `json:"closedBy,omitempty" doc:"closed code: orphan, withdrawn, output.rejected, …"`
	RetryCount      int64     `json:"retryCount" doc:"repeats, SEEN and DRIFT alike"`
	DriftCount      int64     `json:"driftCount"`
	SourceService   string    `json:"sourceService,omitempty"`
	Origin          Origin    `json:"origin"`
	Place           string    `json:"place,omitempty" doc:"of the origin, as explain takes it"`
	Forwarded       string    `json:"forwarded,omitempty" enum:"committed,pending,never,unknown" doc:"of a Kafka record: whether its clean record is committed. pending may be committed in fact; never: it lies in a gap, or an output refused it"`
}

// RegistrationPage is a page of rows.
type RegistrationPage struct {
	_ struct{} `additionalProperties:"true"`

	Items    []Registration `json:"items" nullable:"false"`
	Next     *string        `json:"next" nullable:"true" doc:"cursor of the next page, or null"`
	Searched SearchRange    `json:"searched"`
}

// Sighting is a repeat or an INVALID.
type Sighting struct {
	_ struct{} `additionalProperties:"true"`

	SeenAt         Time   `json:"seenAt"`
	Scope          string `json:"scope"`
	Key            string `json:"key,omitempty" doc:"none where an INVALID had none"`
	Flow           string `json:"flow"`
	Status         string `json:"status" enum:"SEEN,DRIFT,INVALID"`
	State          string `json:"state,omitempty" enum:"open,released,dismissed,redriven" doc:"of the review; a SEEN has none"`
	Action         string `json:"action,omitempty" doc:"id of the act that closed it"`
	Reason         string `json:"reason,omitempty" doc:"closed code"`
	PayloadSHA256  string `json:"payloadSha256"`
	SourceService  string `json:"sourceService,omitempty"`
	RowKey         string `json:"rowKey,omitempty" doc:"primary key of the message it was compared with"`
	RowFirstSeenAt *Time  `json:"rowFirstSeenAt,omitempty" doc:"which registration of that key"`
	Matched        string `json:"matched,omitempty" doc:"the key by which it is a repeat, where an alias had part in it"`
	Origin         Origin `json:"origin"`
	Place          string `json:"place" doc:"as explain and dismiss take it"`
}

// RetryLoop is a key that came again and again.
type RetryLoop struct {
	_ struct{} `additionalProperties:"true"`

	Scope           string  `json:"scope"`
	Key             string  `json:"key"`
	Flow            string  `json:"flow"`
	SourceService   string  `json:"sourceService,omitempty" doc:"of the latest copy that was kept"`
	Repeats         int64   `json:"repeats" doc:"since firstSeenAt"`
	Drifts          int64   `json:"drifts" doc:"those among them with another payload"`
	FirstSeenAt     Time    `json:"firstSeenAt"`
	LastSeenAt      Time    `json:"lastSeenAt"`
	IntervalSeconds float64 `json:"intervalSeconds" doc:"mean time between two copies"`
	Open            bool    `json:"open" doc:"the window is open"`
}

// SightingPage is a page of sightings, or with groupBy of keys.
type SightingPage struct {
	_ struct{} `additionalProperties:"true"`

	Items    []Sighting  `json:"items" nullable:"false" doc:"newest first; none with groupBy"`
	Groups   []RetryLoop `json:"groups,omitzero" required:"false" nullable:"false" doc:"with groupBy, the key that began last first"`
	Next     *string     `json:"next" nullable:"true"`
	Searched SearchRange `json:"searched"`
}

// HistoryEvent is one thing that happened to a key: one of its members beside the time.
type HistoryEvent struct {
	_ struct{} `additionalProperties:"true"`

	At           Time          `json:"at"`
	Registration *Registration `json:"registration,omitempty" doc:"its first acceptance, with all that became of it"`
	Sighting     *Sighting     `json:"sighting,omitempty" doc:"a repeat; the first sightings.keep_per_key are kept one by one"`
	Action       *Action       `json:"action,omitempty"`
}

// HistoryPage is a page of events.
type HistoryPage struct {
	_ struct{} `additionalProperties:"true"`

	Scope string         `json:"scope" doc:"where the key is unique"`
	Key   string         `json:"key" doc:"canonical"`
	Items []HistoryEvent `json:"items" nullable:"false"`
	Next  *string        `json:"next" nullable:"true"`
}

package client

// Values of SkippedMonth.Reason.
const (
	SkippedExcluded    = "excluded"    // the request did not set archive=true
	SkippedFrozen      = "frozen"      // in Glacier; `dedup archive restore` thaws it
	SkippedThawing     = "thawing"     // a thaw is in progress
	SkippedUnavailable = "unavailable" // missing, damaged or unreachable; the server logs the cause
	SkippedUnsupported = "unsupported" // the archive cannot answer this kind of query
)

// SkippedMonth is an archived month that a response does not fully cover.
type SkippedMonth struct {
	_ struct{} `additionalProperties:"true"`

	Month  string `json:"month" doc:"such as 2019-03"`
	Reason string `json:"reason" enum:"excluded,frozen,thawing,unavailable,unsupported" doc:"excluded: set archive=true. frozen: run dedup archive restore"`
}

package client

import (
	"context"
	"net/url"
)

// ReviewItem is a duplicate or dead letter, with the partner and document that its key names.
type ReviewItem struct {
	_ struct{} `additionalProperties:"true"`

	Sighting
	Partner  string `json:"partner" doc:"the key's sender field, or else the file's sender, percent-encoded as in a key; flow/NAME if it has neither"`
	Document string `json:"document,omitempty" doc:"the key's document or control number, percent-encoded"`
	Summary  string `json:"summary" doc:"why it was held, without reading the payload"`

	Copies int64 `json:"copies,omitempty" doc:"in GET /v1/review/feeds: the feed's open items that match, including this one"`

	Revision int64 `json:"revision,omitempty" doc:"in GET /v1/review and /v1/review/accounts: grows when another version of the message is delivered or rejected, after which GET /v1/diff may differ"`
}

// ReviewPage is a response of GET /v1/review and GET /v1/partners/messages.
type ReviewPage struct {
	_ struct{} `additionalProperties:"true"`

	Items []ReviewItem `json:"items" nullable:"false"`
	Next  *string      `json:"next" nullable:"true"`
}

// ReviewGroup counts the open items of one partner or reason.
type ReviewGroup struct {
	_ struct{} `additionalProperties:"true"`

	Tenant  string `json:"tenant,omitempty" doc:"of a partner"`
	Partner string `json:"partner,omitempty"`
	Reason  string `json:"reason" doc:"a reason code, or changed for a DRIFT without one; for a partner, its most frequent"`
	Count   int64  `json:"count"`
	Summary string `json:"summary" doc:"what the reason means"`
	Advice  string `json:"advice" doc:"what to do about it"`
}

// ReviewCounts is the response of GET /v1/review/counts.
type ReviewCounts struct {
	_ struct{} `additionalProperties:"true"`

	Drifts       int64         `json:"drifts"`
	DeadLetters  int64         `json:"deadLetters"`
	Gaps         int64         `json:"gaps" doc:"open gaps, whatever the filter; 0 without access to all tenants"`
	Feeds        int64         `json:"feeds,omitempty" doc:"feeds that have equal or empty files among these items"`
	FeedItems    int64         `json:"feedItems,omitempty" doc:"those files; drifts and deadLetters include them"`
	Capped       bool          `json:"capped" doc:"counting stopped at 200,000 items; more match"`
	Until        Time          `json:"until" doc:"the end of the counted range. Pass it to a dismissal, so that later items stay open"`
	Forbidden    int64         `json:"forbidden,omitempty" doc:"with groups: counted items that a dismissal would leave open, because the user operates only some of the tenants"`
	PartnerCount int64         `json:"partnerCount,omitempty" doc:"with groups: the number of partners"`
	Partners     []ReviewGroup `json:"partners,omitempty" nullable:"false" doc:"with groups: the 50 largest"`
	Reasons      []ReviewGroup `json:"reasons,omitempty" nullable:"false" doc:"with groups: all, the largest first"`
}

// DismissMatchingRequest is the body of POST /v1/review/dismiss.
type DismissMatchingRequest struct {
	Tenant     string `json:"tenant,omitempty" nullable:"true" doc:"a tenant or a glob"`
	Flow       string `json:"flow,omitempty" nullable:"true" doc:"only this flow, without its tenant"`
	Partner    string `json:"partner,omitempty" nullable:"true" doc:"a key's sender field, or flow/NAME"`
	Status     string `json:"status,omitempty" nullable:"true" doc:"DRIFT or INVALID; default: both"`
	ReasonCode string `json:"reasonCode,omitempty" nullable:"true" doc:"a reason code, or changed for a DRIFT without one"`
	Key        string `json:"key,omitempty" nullable:"true" doc:"only the copies with this key"`
	Feed       string `json:"feed,omitempty" nullable:"true" pattern:"^[0-9a-f]{16}$" doc:"only this feed's equal or empty files"`
	Type       string `json:"type,omitempty" nullable:"true" doc:"only the items whose key names this type"`
	Blocking   string `json:"blocking,omitempty" nullable:"true" doc:"only the items of wrong keys for which this raw topic waits"`
	Since      string `json:"since,omitempty" nullable:"true" doc:"RFC 3339"`
	Until      string `json:"until" example:"2026-11-29T14:02:11Z" doc:"exclusive, RFC 3339: until of GET /v1/review/counts, which is the preview"`
	Reason     string `json:"reason" minLength:"1" maxLength:"1000" pattern:"^[^\\x00-\\x1f\\x7f]*$" example:"partner informed" doc:"why you are doing this, for the audit log"`
}

// DismissMatchingResponse is the result of one request.
type DismissMatchingResponse struct {
	_ struct{} `additionalProperties:"true"`

	Dismissed int64 `json:"dismissed" doc:"by this request, at most 1000"`
	More      bool  `json:"more" doc:"repeat the request to dismiss the rest"`
	Queued    int64 `json:"queued,omitempty" doc:"in the last response: items that match but stay open, because their release or redrive is queued"`
	Forbidden int64 `json:"forbidden,omitempty" doc:"in the last response: items that match but stay open, because the user may read their tenants but not operate them"`

	OtherDocuments int64 `json:"otherDocuments,omitempty" doc:"in the last response: items that match but stay open, because they are no duplicates. The reasonCode drift.other_document dismisses them"`
}

// PartnerPeriod counts a partner's held messages in one hour, day or month.
type PartnerPeriod struct {
	_ struct{} `additionalProperties:"true"`

	At          Time  `json:"at"`
	Resends     int64 `json:"resends"`
	Drifts      int64 `json:"drifts"`
	DeadLetters int64 `json:"deadLetters"`
	Loops       int64 `json:"loops" doc:"its loops that were active in this period"`

	Outcomes Outcomes `json:"outcomes,omitzero" required:"false" doc:"first copies are not counted by partner, so only new versions are delivered"`
}

// PartnerLoop is a key that a partner resent at least sightings.loop_threshold times in the range.
type PartnerLoop struct {
	_ struct{} `additionalProperties:"true"`

	Scope      string `json:"scope"`
	Key        string `json:"key"`
	Document   string `json:"document"`
	Duplicates int64  `json:"duplicates" doc:"within the range"`
	LastSeenAt Time   `json:"lastSeenAt"`
}

// Partner counts the held messages of one sender of a tenant.
type Partner struct {
	_ struct{} `additionalProperties:"true"`

	Tenant      string          `json:"tenant"`
	Partner     string          `json:"partner" doc:"the keys' sender field, percent-encoded as in a key; flow/NAME for a flow's messages without one"`
	Resends     int64           `json:"resends" doc:"SEEN"`
	Drifts      int64           `json:"drifts"`
	DeadLetters int64           `json:"deadLetters"`
	Loops       int64           `json:"loops"`
	Estimated   bool            `json:"estimated" doc:"duplicates beyond sightings.keep_per_key have no time of their own, and were spread evenly up to the key's last one"`
	Periods     []PartnerPeriod `json:"periods" nullable:"false" doc:"those with a message, oldest first"`
	Looping     []PartnerLoop   `json:"looping" nullable:"false" doc:"its 20 largest loops"`

	Outcomes Outcomes `json:"outcomes,omitzero" required:"false" doc:"first copies are not counted by partner, so only new versions are delivered"`
}

// PartnerPage is a response of GET /v1/partners.
type PartnerPage struct {
	_ struct{} `additionalProperties:"true"`

	Items    []Partner   `json:"items" nullable:"false" doc:"the worst first"`
	Total    int         `json:"total" doc:"partners on all pages"`
	Next     *string     `json:"next" nullable:"true"`
	Searched SearchRange `json:"searched" doc:"since and until, widened to whole periods"`
}

// Review returns one page of open drifts and dead letters (GET /v1/review).
func (c *Client) Review(ctx context.Context, query url.Values) (*ReviewPage, error) {
	return get[ReviewPage](ctx, c, "/v1/review", query)
}

// ReviewCounts counts open items (GET /v1/review/counts).
func (c *Client) ReviewCounts(ctx context.Context, query url.Values) (*ReviewCounts, error) {
	return get[ReviewCounts](ctx, c, "/v1/review/counts", query)
}

// DismissMatching dismisses up to 1000 open items that match a filter. Repeat it while More is set.
func (c *Client) DismissMatching(ctx context.Context, req *DismissMatchingRequest) (*DismissMatchingResponse, error) {
	var done DismissMatchingResponse
	if err := c.postOnce(ctx, "/v1/review/dismiss", req, &done); err != nil {
		return nil, err
	}
	return &done, nil
}

// Partners returns one page of partners, the worst first (GET /v1/partners).
func (c *Client) Partners(ctx context.Context, query url.Values) (*PartnerPage, error) {
	return get[PartnerPage](ctx, c, "/v1/partners", query)
}

// PartnerMessages returns one page of duplicates and dead letters (GET /v1/partners/messages).
func (c *Client) PartnerMessages(ctx context.Context, query url.Values) (*ReviewPage, error) {
	return get[ReviewPage](ctx, c, "/v1/partners/messages", query)
}

// Names lists the known scopes and raw topics.
func (c *Client) Names(ctx context.Context) (*Names, error) {
	return get[Names](ctx, c, "/v1/names", nil)
}

// ArchivedMonths lists the archive's months.
func (c *Client) ArchivedMonths(ctx context.Context) (*ArchivedMonths, error) {
	return get[ArchivedMonths](ctx, c, "/v1/archive", nil)
}

// ResumeRequest is the body of POST /v1/replays/{id}/resume.
type ResumeRequest struct {
	Reason string `json:"reason" minLength:"1" maxLength:"1000" pattern:"^[^\\x00-\\x1f\\x7f]*$" example:"consumer is ready" doc:"why you are doing this, for the audit log"`
	Rate   int    `json:"rate,omitempty" nullable:"true" minimum:"0" doc:"records per second; default: as before"`
	DryRun bool   `json:"dryRun,omitempty" nullable:"true" doc:"count the records without sending them"`
}

// ResumeReplay continues a cancelled, failed or interrupted replay where it stopped.
func (c *Client) ResumeReplay(ctx context.Context, id string, req *ResumeRequest) (*Replay, error) {
	path, err := pathWithID("/v1/replays/", id)
	if err != nil {
		return nil, err
	}
	var r Replay
	if err := c.postOnce(ctx, path+"/resume", req, &r); err != nil {
		return nil, err
	}
	return &r, nil
}

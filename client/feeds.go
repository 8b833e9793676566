package client

import (
	"context"
	"net/url"
)

// The answers for a feed. They say what becomes of its later equal or empty files.
const (
	AnswerCounts  = "counts"  // "Each one counts": they are delivered
	AnswerRepeats = "repeats" // "They are repeats": they are held without a review item
)

// The formats of files that are no text; see [Coverage].
const (
	FormatPDF    = "pdf"
	FormatBinary = "binary"
)

// Values of ResendResult.CautionCode for the files of a feed.
const (
	CautionFollowed  = "followed"   // the feed has delivered a later file
	CautionEqualCopy = "equal_copy" // a later, equal copy is waiting too
)

// FeedAnswer is what a person has decided about one content of a feed. A wide answer is about all its contents.
type FeedAnswer struct {
	_ struct{} `additionalProperties:"true"`

	Feed    string `json:"feed"`
	Scope   string `json:"scope" doc:"tenant:flow"`
	Sender  string `json:"sender,omitempty"`
	Name    string `json:"name,omitempty" doc:"of the file about which the question was answered"`
	Empty   bool   `json:"empty,omitempty" doc:"the feed's files are empty"`
	Answer  string `json:"answer" enum:"counts,repeats"`
	Actor   string `json:"actor"`
	Reason  string `json:"reason"`
	At      Time   `json:"at"`
	Decided int64  `json:"decided" doc:"files that this answer has delivered or held, as far as the ledger still has them"`

	Contents      string `json:"contents,omitempty" doc:"the hash of the one content that it covers; absent for a wide answer"`
	LastDecidedAt *Time  `json:"lastDecidedAt,omitempty" doc:"when it last delivered or held a file"`
	Forgotten     bool   `json:"forgotten,omitempty" doc:"it no longer applies; actor, reason and at say who forgot it"`

	Settled int64 `json:"settled,omitempty" doc:"files that waited for this answer, and were dismissed or released with it; decided counts only later ones"`
}

// FeedAnswerPage is a response of GET /v1/feeds.
type FeedAnswerPage struct {
	_ struct{} `additionalProperties:"true"`

	Items []FeedAnswer `json:"items" nullable:"false" doc:"by scope and feed"`
	Next  *string      `json:"next" nullable:"true"`
}

// FeedFile is one file of a feed.
type FeedFile struct {
	_ struct{} `additionalProperties:"true"`

	At       Time   `json:"at" doc:"when it arrived"`
	Name     string `json:"name,omitempty"`
	Place    string `json:"place,omitempty" doc:"record address, for explain"`
	Contents string `json:"contents,omitempty" doc:"a hash that equal files share; absent for an empty file that was not delivered"`
	Outcome  string `json:"outcome" enum:"delivered,waiting,held,dismissed"`
	ByAnswer bool   `json:"byAnswer,omitempty" doc:"an answer has decided it"`
}

// Feed is the response of GET /v1/feeds/files.
type Feed struct {
	_ struct{} `additionalProperties:"true"`

	Answer *FeedAnswer `json:"answer,omitempty" doc:"its wide answer, if it has one"`
	Files  []FeedFile  `json:"files" nullable:"false" doc:"the 10 newest that were delivered on arrival and the 10 newest others, newest first"`

	More           bool         `json:"more,omitempty" doc:"it has older files; GET /v1/feeds/held lists all that were held"`
	ContentAnswers []FeedAnswer `json:"contentAnswers,omitempty" nullable:"false" doc:"its answers for one content, which outrank the wide one"`
}

// AnswerRequest is the body of POST /v1/feeds/answer.
type AnswerRequest struct {
	Place  string `json:"place" minLength:"1" maxLength:"300" pattern:"^[^\\x00-\\x1f\\x7f]*$" example:"raw-ingest.edi/0/17" doc:"the address of one of the feed's equal or empty files"`
	Answer string `json:"answer" enum:"counts,repeats" doc:"counts: later equal or empty files are delivered. repeats: they are held without an item"`
	Reason string `json:"reason" minLength:"1" maxLength:"1000" pattern:"^[^\\x00-\\x1f\\x7f]*$" example:"daily stock list" doc:"why you are doing this, for the audit log"`
	DryRun bool   `json:"dryRun,omitempty" nullable:"true" doc:"report the result without writing anything"`

	ThisContent bool `json:"thisContent,omitempty" nullable:"true" doc:"cover only copies of this file. repeats then holds a copy that comes within six hours of the one before. place may also be a copy that an answer has delivered"`

	ExpectAnswer string `json:"expectAnswer,omitempty" nullable:"true" enum:"counts,repeats,none" doc:"the answer that the caller saw, from before of a dry run. If the opposite of answer was given since, the result is action.stale"`

	UnchangedSince string `json:"unchangedSince,omitempty" nullable:"true" format:"date-time" doc:"when the caller looked, from GET /v1/review/time. If somebody else has answered about the file, or decided an item that this answer covers, since, the result is action.stale"`
}

// ForgetRequest is the body of POST /v1/feeds/forget.
type ForgetRequest struct {
	Feed   string `json:"feed" pattern:"^[0-9a-f]{16}$" example:"5d41402abc4b2a76"`
	Reason string `json:"reason" minLength:"1" maxLength:"1000" pattern:"^[^\\x00-\\x1f\\x7f]*$" example:"the loop is fixed" doc:"why you are doing this, for the audit log"`
	DryRun bool   `json:"dryRun,omitempty" nullable:"true" doc:"report the result without writing anything"`

	Only string `json:"only,omitempty" pattern:"^(wide|[0-9a-f]{64})$" doc:"forget only the wide answer, or the answer with these contents; default: all of the feed"`

	UnchangedSince string `json:"unchangedSince,omitempty" nullable:"true" format:"date-time" doc:"when the caller looked, from GET /v1/review/time. If somebody else has given or forgotten such an answer since, the result is action.stale"`
}

// Coverage says which files of a sender and a flow a wide answer covers.
type Coverage struct {
	_ struct{} `additionalProperties:"true"`

	Names      []string `json:"names" nullable:"false" doc:"the file's name, or those of a mail's attachments, with # for each number"`
	Formats    []string `json:"formats,omitempty" nullable:"false" doc:"pdf, binary, json, xml, text, or line for a text of one line; absent if the file is empty or cannot be read"`
	FormatOnly bool     `json:"formatOnly,omitempty" doc:"the files share no first line, XML root or JSON members, so they can be price lists and orders alike"`
}

// FilePreview is the response of GET /v1/feeds/preview.
type FilePreview struct {
	_ struct{} `additionalProperties:"true"`

	Files []FirstLines `json:"files" nullable:"false" doc:"the file, or the first three in a mail or an archive"`
	More  bool         `json:"more,omitempty" doc:"the package has more files"`
}

// FirstLines is the start of one file.
type FirstLines struct {
	_ struct{} `additionalProperties:"true"`

	Format    string   `json:"format" doc:"as in Coverage"`
	Beginning string   `json:"beginning,omitempty" doc:"the first line, XML root or JSON members that it shares with its feed, with # for each number"`
	Lines     []string `json:"lines" nullable:"false" doc:"at most eight; none unless it is text"`
	More      bool     `json:"more,omitempty" doc:"it has more lines"`
}

// AnswerResponse has the answer that was stored, or the first that was forgotten.
type AnswerResponse struct {
	_ struct{} `additionalProperties:"true"`

	FeedAnswer
	Before    string `json:"before,omitempty" enum:"counts,repeats" doc:"the answer that it replaces"`
	Dismissed int64  `json:"dismissed" doc:"waiting copies that the answer repeats has closed"`
	Waiting   int64  `json:"waiting" doc:"the feed's items that are still open"`
	Warning   string `json:"warning,omitempty" doc:"set if the decision has no receipt in Kafka yet, so that a restore of PostgreSQL would undo it"`

	WaitingCopies int64     `json:"waitingCopies,omitempty" doc:"with thisContent: those of the open items that have this content"`
	Covers        *Coverage `json:"covers,omitempty" doc:"present when a wide answer is given"`

	// AlsoForgotten is a pointer, so that responses can be compared with ==. See Forgotten.
	AlsoForgotten *[]FeedAnswer `json:"alsoForgotten,omitempty" nullable:"false" doc:"the feed's other answers that were forgotten"`
}

// Forgotten returns all the answers that ForgetAnswer has removed.
func (r *AnswerResponse) Forgotten() []FeedAnswer {
	all := []FeedAnswer{r.FeedAnswer}
	if r.AlsoForgotten != nil {
		all = append(all, *r.AlsoForgotten...)
	}
	return all
}

// WaitingFeeds returns one page of the feeds with open items, each as its newest item (GET /v1/review/feeds).
func (c *Client) WaitingFeeds(ctx context.Context, query url.Values) (*ReviewPage, error) {
	return get[ReviewPage](ctx, c, "/v1/review/feeds", query)
}

// FeedAnswers returns one page of the answers (GET /v1/feeds).
func (c *Client) FeedAnswers(ctx context.Context, query url.Values) (*FeedAnswerPage, error) {
	return get[FeedAnswerPage](ctx, c, "/v1/feeds", query)
}

// HeldFiles returns one page of the files of a feed that were held or dismissed (GET /v1/feeds/held).
func (c *Client) HeldFiles(ctx context.Context, query url.Values) (*ReviewPage, error) {
	return get[ReviewPage](ctx, c, "/v1/feeds/held", query)
}

// PreviewFile returns the first lines of the file at a record address.
func (c *Client) PreviewFile(ctx context.Context, place string) (*FilePreview, error) {
	return get[FilePreview](ctx, c, "/v1/feeds/preview", url.Values{"place": {place}})
}

// Feed returns a feed's answers and recent files.
func (c *Client) Feed(ctx context.Context, id string) (*Feed, error) {
	return get[Feed](ctx, c, "/v1/feeds/files", url.Values{"feed": {id}})
}

// AnswerFeed stores an answer. [AnswerRepeats] also dismisses the feed's waiting copies. [AnswerCounts] sends
// none of them: release an equal file, and redrive an empty one.
func (c *Client) AnswerFeed(ctx context.Context, req *AnswerRequest) (*AnswerResponse, error) {
	return c.postAnswer(ctx, "/v1/feeds/answer", req)
}

// ForgetAnswer removes a feed's answers, so that its next equal or empty file gets a review item.
func (c *Client) ForgetAnswer(ctx context.Context, req *ForgetRequest) (*AnswerResponse, error) {
	return c.postAnswer(ctx, "/v1/feeds/forget", req)
}

func (c *Client) postAnswer(ctx context.Context, path string, req any) (*AnswerResponse, error) {
	var done AnswerResponse
	if err := c.postOnce(ctx, path, req, &done); err != nil {
		return nil, err
	}
	return &done, nil
}

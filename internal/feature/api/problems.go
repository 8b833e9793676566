package api

import (
	"net/http"
	"strings"
	"unicode/utf8"

	"dedupledger/client"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// kind is the status and title of a problem code.
type kind struct {
	status int
	title  string
}

// kindOf returns the zero kind for an unknown code.
func kindOf(code string) kind {
	switch code {
	case client.CodeJSONMalformed:
		return kind{http.StatusBadRequest, "The JSON body is malformed"}
	case client.CodeUnknownMember:
		return kind{http.StatusBadRequest, "The body has an unknown member"}
	case client.CodeAuthMissing:
		return kind{http.StatusUnauthorized, "Credentials are missing"}
	case client.CodeAuthInvalid:
		return kind{http.StatusUnauthorized, "The credentials are unknown or expired"}
	case client.CodeAuthRole:
		return kind{http.StatusForbidden, "The client lacks the role"}
	case client.CodeScopeForbidden:
		return kind{http.StatusForbidden, "The client has no access to this tenant"}
	case client.CodeNotFound:
		return kind{http.StatusNotFound, "Not found"}
	case client.CodeMethodNotAllowed:
		return kind{http.StatusMethodNotAllowed, "Method not allowed"}
	case client.CodeRequestTimeout:
		return kind{http.StatusRequestTimeout, "The body did not arrive in time"}
	case ledger.CodeFedByKafka:
		return kind{http.StatusConflict, "This ledger scope accepts only Kafka records"}
	case client.CodeNotYours:
		return kind{http.StatusConflict, "Another client or attempt registered the key"}
	case client.CodeActionConflict:
		return kind{http.StatusConflict, "The request conflicts with another action"}
	case client.CodeOtherInstallation:
		return kind{http.StatusConflict, "The server belongs to another installation"}
	case client.CodeActionStale:
		return kind{http.StatusConflict, "The item has changed"}
	case client.CodeActionUnavailable:
		return kind{http.StatusServiceUnavailable, "The action lacks a topic or a permission"}
	case client.CodePayloadExpired:
		return kind{http.StatusGone, "The payload has expired"}
	case client.CodeTooLarge:
		return kind{http.StatusRequestEntityTooLarge, "The body is too large"}
	case client.CodeMediaType:
		return kind{http.StatusUnsupportedMediaType, "Unsupported media type"}
	case client.CodeRateLimited:
		return kind{http.StatusTooManyRequests, "Rate limit exceeded"}
	case client.CodeInternal:
		return kind{http.StatusInternalServerError, "Internal server error"}
	case client.CodeLedgerUnavailable:
		return kind{http.StatusServiceUnavailable, "The ledger is unavailable"}
	case client.CodeBehindKafka:
		return kind{http.StatusServiceUnavailable, "The ledger may be behind Kafka"}
	case client.CodeBusy:
		return kind{http.StatusServiceUnavailable, "The server is busy"}
	case client.CodeStarting:
		return kind{http.StatusServiceUnavailable, "The service is starting"}
	case client.CodeRecordsUnavailable:
		return kind{http.StatusServiceUnavailable, "Kafka records are unavailable"}
	case client.CodeSearchTimeout:
		return kind{http.StatusGatewayTimeout, "The search timed out"}
	default:
		return kindOfMember(code)
	}
}

// kindOfMember covers the 422 codes for invalid values.
func kindOfMember(code string) kind {
	titles := map[string]string{
		client.CodeScopeMalformed: "The scope is not tenant:flow",
		client.CodeTenantMissing:  "The scope names no tenant",
		rules.FlowUnknown:         "No rule matches this flow",
		rules.KeyEmpty:            "The key is empty",
		rules.KeyTooLong:          "The key is too long",
		client.CodePayloadSHA256:  "The payload hash is not 64 hex digits",
		client.CodeTTL:            "ttlSeconds is out of range",
		client.CodeSourceService:  "sourceService is not 1 to 40 printable characters",
		client.CodeAttempt:        "The attempt is not 1 to 200 printable characters",
		client.CodeDurability:     "durability is neither strict nor the flow's",
		client.CodeFormat:         "Unknown format",
		client.CodeReasonMissing:  "The reason is missing or invalid",
		client.CodeQueryMalformed: "A query parameter is invalid",
		client.CodeQueryTooWide:   "The query is too wide",
		client.CodeAttemptReused:  "The attempt was used for other content",
		client.CodeDocumentBatch:  "The document is a batch",
		client.CodeRejected:       "The ledger rejected a value",
	}
	if title, known := titles[code]; known {
		return kind{http.StatusUnprocessableEntity, title}
	}
	return kind{}
}

// retryAfter is the Retry-After of 429 and 503, in seconds.
const retryAfter = "1"

// Problem is the error type of every handler.
type Problem = client.Problem

func newProblem(code, detail string, fieldErrors ...client.FieldError) *Problem {
	k := kindOf(code)
	return &Problem{Type: "urn:dedup-ledger:problem:" + code, Title: k.title, Status: k.status, Code: code, Detail: detail, Errors: fieldErrors}
}

// problemResponse adds the methods that huma needs to send a Problem.
type problemResponse struct{ *Problem }

func (p problemResponse) GetStatus() int { return p.Status }

func (problemResponse) ContentType(string) string { return problemType }

func (p problemResponse) GetHeaders() http.Header {
	switch p.Status {
	case http.StatusTooManyRequests, http.StatusServiceUnavailable:
		return http.Header{"Retry-After": {retryAfter}}
	case http.StatusUnauthorized:
		return http.Header{"Www-Authenticate": {"Bearer"}}
	}
	return nil
}

const problemType = "application/problem+json"

// maxExcerpt bounds an invalid value in a response, in bytes.
const maxExcerpt = 100

// excerpt truncates input and makes it valid UTF-8, for error responses.
func excerpt(text string) string {
	if len(text) > maxExcerpt {
		cut := text[:maxExcerpt]
		for len(cut) > 0 && !utf8.ValidString(cut) && len(cut) > maxExcerpt-utf8.UTFMax {
			cut = cut[:len(cut)-1]
		}
		text = cut + "…"
	}
	return strings.ToValidUTF8(text, "\uFFFD")
}

package api

import (
	"net/http"
	"strings"
	"unicode/utf8"

	"dedupledger/client"
	"dedupledger/internal/rules"
	"dedupledger/ledger"
)

// kind is what all problems of a code have in common.
type kind struct {
	status int
	title  string
}

// kindOf knows every code; the zero kind is of none.
func kindOf(code string) kind {
	switch code {
	case client.CodeJSONMalformed:
		return kind{http.StatusBadRequest, "The body is not the JSON that is asked for"}
	case client.CodeUnknownMember:
		return kind{http.StatusBadRequest, "The body has a member that is not known"}
	case client.CodeAuthMissing:
		return kind{http.StatusUnauthorized, "Credentials are missing"}
	case client.CodeAuthInvalid:
		return kind{http.StatusUnauthorized, "The credentials are unknown or expired"}
	case client.CodeAuthRole:
		return kind{http.StatusForbidden, "The client lacks the role"}
	case client.CodeScopeForbidden:
		return kind{http.StatusForbidden, "The client may not ask about this tenant"}
	case client.CodeNotFound:
		return kind{http.StatusNotFound, "There is nothing of this name"}
	case client.CodeMethodNotAllowed:
		return kind{http.StatusMethodNotAllowed, "The path has no such method"}
	case client.CodeRequestTimeout:
		return kind{http.StatusRequestTimeout, "The body did not arrive in time"}
	case ledger.CodeFedByKafka:
		return kind{http.StatusConflict, "Records of Kafka feed this ledger scope"}
	case client.CodeNotYours:
		return kind{http.StatusConflict, "Another client or attempt registered the key"}
	case client.CodeActionConflict:
		return kind{http.StatusConflict, "The place is in another action"}
	case client.CodePayloadExpired:
		return kind{http.StatusGone, "The payload is kept no more"}
	case client.CodeTooLarge:
		return kind{http.StatusRequestEntityTooLarge, "The body is too large"}
	case client.CodeMediaType:
		return kind{http.StatusUnsupportedMediaType, "The body has another media type than is asked for"}
	case client.CodeRateLimited:
		return kind{http.StatusTooManyRequests, "The client asks more often than it may"}
	case client.CodeInternal:
		return kind{http.StatusInternalServerError, "A fault of the service"}
	case client.CodeLedgerUnavailable:
		return kind{http.StatusServiceUnavailable, "The ledger cannot answer"}
	case client.CodeBehindKafka:
		return kind{http.StatusServiceUnavailable, "The ledger learns again what Kafka has committed"}
	case client.CodeStarting:
		return kind{http.StatusServiceUnavailable, "The service is starting"}
	case client.CodeRecordsUnavailable:
		return kind{http.StatusServiceUnavailable, "Kafka cannot be asked"}
	case client.CodeSearchTimeout:
		return kind{http.StatusGatewayTimeout, "The search did not end in time"}
	default:
		return kindOfMember(code)
	}
}

// kindOfMember knows the codes of what stands at a wrong value in a request.
func kindOfMember(code string) kind {
	titles := map[string]string{
		client.CodeScopeMalformed: "The scope is not tenant:flow",
		client.CodeTenantMissing:  "The scope names no tenant",
		rules.FlowUnknown:         "No rule speaks of this flow",
		rules.KeyEmpty:            "The key is empty",
		rules.KeyTooLong:          "The key is too long",
		client.CodePayloadSHA256:  "The payload hash is not 64 lower-case hex digits",
		client.CodeTTL:            "ttlSeconds is out of range",
		client.CodeSourceService:  "sourceService is not 1 to 40 printable characters",
		client.CodeAttempt:        "The attempt is not 1 to 200 printable characters",
		client.CodeDurability:     "durability is neither strict nor the flow's",
		client.CodeFormat:         "There is no such format",
		client.CodeReasonMissing:  "The reason is missing",
		client.CodeQueryMalformed: "A query parameter is not as it is asked for",
		client.CodeQueryTooWide:   "The query is too wide",
		client.CodeRejected:       "The ledger cannot take these values",
	}
	if title, known := titles[code]; known {
		return kind{http.StatusUnprocessableEntity, title}
	}
	return kind{}
}

// retryAfter is when a caller whom the ledger or a limit turned away may come again.
const retryAfter = "1"

// Problem is the error type of every handler.
type Problem = client.Problem

func newProblem(code, detail string, faults ...client.FieldError) *Problem {
	k := kindOf(code)
	return &Problem{Type: "urn:dedup-ledger:problem:" + code, Title: k.title, Status: k.status, Code: code, Detail: detail, Errors: faults}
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

// shownValue bounds what is sent back of a wrong value.
const shownValue = 100

// shown is a text that came in, cut where it is long, and readable whatever it was.
func shown(text string) string {
	if len(text) > shownValue {
		cut := text[:shownValue]
		for len(cut) > 0 && !utf8.ValidString(cut) && len(cut) > shownValue-utf8.UTFMax {
			cut = cut[:len(cut)-1]
		}
		text = cut + "…"
	}
	return strings.ToValidUTF8(text, "\uFFFD")
}

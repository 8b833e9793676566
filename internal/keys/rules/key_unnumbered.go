package rules

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
)

// flowField ends a key that counts only within one flow, although it is kept with the tenant's documents.
const flowField = "/flow:"

// shareUnnumbered makes a payment without a number, an IDoc, or a TRADACOMS, VDA or HL7 message a
// resend on the tenant's other channels, if its control number and its content are both equal. From key
// version 10 it does so for a report of a state.
//
// The message moves to the channels' ledger scope, so that one lock covers both copies. A partner may
// count each channel by itself, so the control number then names its flow, and only an alias of the
// content is shared.
func (f *Flow) shareUnnumbered(keyed *ledger.Keyed, m *msgkey.Message, found *msgkey.Found, c *content) {
	isChannel := ledger.IsShared(f.documents) && keyed.Key.Scope == f.space
	// With entry: both, the gateway registers the plain key in the flow's own scope.
	if f.with.Version < msgkey.Version6 || !isChannel || keyed.Both || isSendersID(found) {
		return
	}

	keys := append([]string{keyed.Key.Key}, keyed.Aliases...)
	control := slices.IndexFunc(keys, hasOnlyControlNumber)
	if f.sharesReport(found, c) {
		control = 0
	}
	isPayment := c.Body != "" && c.Report == ""
	if control < 0 && !isPayment {
		return
	}

	if !slices.ContainsFunc(keys, isBody) {
		if control < 0 || len(keyed.Aliases) == ledger.MaxAliases {
			return
		}
		alias := contentAlias(keys[control], cmp.Or(keyed.CanonicalSHA256, sha256.Sum256(m.Value)))
		if c.Report != "" {
			alias += repeatField(m.Header)
		}
		keys = append(keys, alias)
	}

	for i, key := range keys {
		if !isBody(key) {
			keys[i] = f.withFlow(key)
		}
	}

	plain := asFallback(*keyed)             // as in a list of imported keys, and before key version 6
	keyed.Document.Envelope = keyed.Key.Key // by which people search
	keyed.Key.Scope = f.documents
	keyed.Key.Key = keys[0]
	keyed.Aliases = keys[1:]
	lookFirst(keyed, plain)
}

// sharesReport reports whether the primary key is that of a report which counts on all channels.
func (f *Flow) sharesReport(found *msgkey.Found, c *content) bool {
	return f.with.Version >= msgkey.Version10 && c.Report != "" && !c.Acknowledges && found.Extractor == c.own.Extractor
}

// repeatField keeps the parts of one batch apart whose envelopes and contents are equal.
func repeatField(header split.Lookup) string {
	if header == nil || split.Number(header, split.HeaderRepeat) == 0 {
		return ""
	}
	return "/part:" + strconv.Itoa(split.Number(header, split.HeaderRepeat))
}

func (f *Flow) withFlow(key string) string {
	_, flow, _ := strings.Cut(f.scope, ":")
	return f.with.Version.Shorten(strings.ReplaceAll(key, "~", "/") + flowField + flow)
}

// SharedUnnumbered returns the row that a channel's file or message without a number may have among
// the tenant's documents. People name it by its flow, with or without the key's last field.
func (f *Flow) SharedUnnumbered(key string) (ledger.Key, bool) {
	if !isSharedKey(key) {
		key = f.withFlow(key)
	}
	shared := f.with.Version >= msgkey.Version6 && ledger.IsShared(f.documents)
	return ledger.Key{Scope: f.documents, Key: key}, shared && isSharedKey(key)
}

func isSharedKey(key string) bool { return docalias.IsFile(key) || namesFlow(key) }

func hasOnlyControlNumber(key string) bool {
	scheme, _, _ := strings.Cut(key, ":")
	return scheme == msgkey.IDoc || scheme == msgkey.Tradacoms || scheme == msgkey.VDA || scheme == msgkey.HL7
}

func isBody(key string) bool { return strings.HasPrefix(key, docalias.BodyPrefix) }

// contentAlias is equal for messages with one key and one content.
func contentAlias(key string, content [sha256.Size]byte) string {
	scheme, _, _ := strings.Cut(key, ":")
	return fmt.Sprintf("%s%s/%.16x", docalias.BodyPrefix, scheme, sha256.Sum256(append(content[:], key...)))
}

// namesFlow reports whether shareUnnumbered has made a primary key.
func namesFlow(key string) bool {
	isControlNumber := hasOnlyControlNumber(key) || ledger.NamesEnvelope(key)
	isUBLReport := strings.HasPrefix(key, msgkey.UBL+":") && !ledger.IsDocumentKey(key)
	return (isControlNumber || isUBLReport) && strings.Contains(key, flowField)
}

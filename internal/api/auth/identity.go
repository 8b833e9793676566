package auth

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/coreos/go-oidc/v3/oidc"
)

// claim selects users of the identity provider, such as groups=acme-audit.
type claim struct{ name, value string }

const digestSize = 8

// digest stands for the claim in a session cookie, which may have 4 KB.
func (c claim) digest() []byte {
	sum := sha256.Sum256([]byte(c.name + "=" + c.value))
	return sum[:digestSize]
}

// claims are the members of a verified token.
type claims map[string]any

// values returns a claim's value, or its items if it is a list. A dot in the name may
// select a member, as in realm_access.roles.
func (c claims) values(name string) (texts []string) {
	if name == "email" && c["email_verified"] != true && c["email_verified"] != "true" {
		return nil // many providers let users enter any address
	}
	value := lookUp(c, name)
	items, isList := value.([]any)
	if !isList {
		items = []any{value}
	}
	for _, item := range items {
		switch v := item.(type) {
		case string:
			texts = append(texts, v)
		case bool:
			texts = append(texts, strconv.FormatBool(v))
		case float64:
			texts = append(texts, strconv.FormatFloat(v, 'f', -1, 64))
		}
	}
	return texts
}

// lookUp allows for names that contain dots themselves, such as URLs.
func lookUp(object map[string]any, path string) any {
	if value, has := object[path]; has {
		return value
	}
	for i, r := range path {
		if inner, is := object[path[:i]].(map[string]any); is && r == '.' {
			return lookUp(inner, path[i+1:])
		}
	}
	return nil
}

// identity is a user of the identity provider. Access is not part of it, so that a change
// of the tokens file applies to running sessions.
type identity struct {
	Subject string `json:"sub"`
	Person  string `json:"name"`
	Claims  []byte `json:"claims"` // digests of those that the tokens file names
}

// identify returns the user of a bearer token or a session.
func (p *Provider) identify(ctx context.Context, token string, tokenSet *TokenSet) (*identity, error) {
	if sealed, is := strings.CutPrefix(token, sessionPrefix); is {
		var id identity
		return &id, p.open(forSession, sealed, &id)
	}
	verified, err := p.verify(ctx, token, cmp.Or(p.cfg.Audience, p.cfg.ClientID))
	if err != nil {
		return nil, err
	}
	return p.identityOf(verified, tokenSet)
}

func (p *Provider) identityOf(token *oidc.IDToken, tokenSet *TokenSet) (*identity, error) {
	var has claims
	if err := token.Claims(&has); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrAuthInvalid, err)
	}
	id := &identity{Subject: token.Subject}
	names := append(has.values(p.cfg.UserClaim), token.Subject, id.clientName())
	id.Person = names[slices.IndexFunc(names, printableName)]
	for i := range tokenSet.entries {
		if c := tokenSet.entries[i].claim; c.name != "" && slices.Contains(has.values(c.name), c.value) {
			id.Claims = append(id.Claims, c.digest()...)
		}
	}
	return id, nil
}

func printableName(text string) bool {
	return strings.TrimSpace(text) != "" && len(text) <= maxPerson && !strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) })
}

// subjectPrefix starts the client names of the identity provider's users.
const subjectPrefix = "oidc+"

// clientName depends on the subject alone. A retried attempt must come from the same client,
// whatever its groups are by then, and two members of a group must not share attempts.
func (id *identity) clientName() string {
	if name := subjectPrefix + id.Subject; NameError(name) == nil && !strings.HasPrefix(id.Subject, "+") {
		return name
	}
	sum := sha256.Sum256([]byte(id.Subject))
	return subjectPrefix + "+" + hex.EncodeToString(sum[:16])
}

func (id *identity) has(c claim) bool {
	want := c.digest()
	for digest := range slices.Chunk(id.Claims, digestSize) {
		if bytes.Equal(digest, want) {
			return true
		}
	}
	return false
}

// clientOf joins the entries that select a user. Without any, the client has no roles.
func (b *TokenSet) clientOf(id *identity, now time.Time) Client {
	c := Client{Name: id.clientName(), Person: id.Person}
	for i := range b.entries {
		if e := &b.entries[i]; e.claim.name != "" && id.has(e.claim) && !e.expired(now) {
			c.grants = append(c.grants, e)
		}
	}
	for _, role := range Roles() {
		if slices.ContainsFunc(c.grants, func(e *entry) bool { return e.client.Is(role) }) {
			c.Roles = append(c.Roles, role)
		}
	}
	c.limitTo(c.grants)
	return c
}

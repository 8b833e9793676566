package auth

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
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

// text returns a top-level claim that is a string, or "".
func (c claims) text(name string) string {
	text, _ := c[name].(string)
	return text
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

	gap string // why the user may lack an entry; not kept in a session
}

// identify returns the user of a bearer token.
func (p *Provider) identify(ctx context.Context, token string, tokenSet *TokenSet) (*identity, error) {
	has, err := p.verify(ctx, token, cmp.Or(p.cfg.Audience, p.cfg.ClientID))
	if err != nil {
		return nil, err
	}
	// A token that gives access by itself never waits for the provider.
	if id := p.identityOf(has, tokenSet, nil); id.Claims != nil || !has.hasScope("openid") || len(has.missing(tokenSet)) == 0 {
		return id, nil
	}
	if has, err = p.cachedUserInfo(ctx, has, token); errors.Is(err, ErrProvider) {
		return nil, err
	}
	return p.identityOf(has, tokenSet, err), nil
}

// identityOf also takes the error of the userinfo request, if any.
func (p *Provider) identityOf(has claims, tokenSet *TokenSet, userInfoErr error) *identity {
	id := &identity{Subject: has.text("sub")}
	id.Person = cmp.Or(p.personOf(has), firstPrintable(id.Subject, id.clientName()))
	for i := range tokenSet.entries {
		if c := tokenSet.entries[i].claim; c.name != "" && slices.Contains(has.values(c.name), c.value) {
			id.Claims = append(id.Claims, c.digest()...)
		}
	}
	switch missing := has.missing(tokenSet); {
	case slices.Contains(missing, "groups") && has.tooManyGroups():
		id.gap = "the provider left the groups out because the user has too many; in Microsoft Entra, use app roles or send only the groups assigned to the application"
	case len(missing) > 0 && userInfoErr != nil:
		id.gap = fmt.Sprintf("the token lacks the claims %q, and %.300s", missing, userInfoErr.Error())
	case len(missing) > 0:
		id.gap = fmt.Sprintf("the provider sent none of the claims %q", missing)
	}
	if groups := has.values("groups"); id.Claims == nil && groups != nil {
		id.gap = strings.TrimSuffix(fmt.Sprintf("the user's groups are %.500s; %s", fmt.Sprintf("%q", groups), id.gap), "; ")
	}
	return id
}

// tooManyGroups recognizes what Microsoft Entra sends instead of more than 200 groups.
func (c claims) tooManyGroups() bool {
	return c["hasgroups"] != nil || lookUp(c, "_claim_names.groups") != nil
}

// personOf returns the name for the audit log, or "".
func (p *Provider) personOf(has claims) string {
	names := slices.Concat(has.values(p.cfg.UserClaim), has.values("email"))
	if has["token_use"] != nil { // Cognito
		names = append(names, has.text("cognito:username"), has.text("username"))
	}
	return firstPrintable(names...)
}

// missing lists the claims that the tokens file names and the user has no value of.
func (c claims) missing(tokenSet *TokenSet) []string {
	return slices.DeleteFunc(tokenSet.ClaimNames(), func(name string) bool { return c.values(name) != nil })
}

// ClaimNames lists the claims by which entries select users, sorted.
func (b *TokenSet) ClaimNames() (names []string) {
	for i := range b.entries {
		if name := b.entries[i].claim.name; name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func firstPrintable(names ...string) string {
	if i := slices.IndexFunc(names, printableName); i >= 0 {
		return names[i]
	}
	return ""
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
	c := Client{Name: id.clientName(), Person: id.Person, gap: id.gap}
	for i := range b.entries {
		if e := &b.entries[i]; e.claim.name != "" && id.has(e.claim) && !e.expired(now) {
			c.grants = append(c.grants, e)
		}
	}
	for _, role := range Roles() {
		if slices.ContainsFunc(c.grants, func(e *entry) bool { return slices.Contains(e.client.Roles, role) }) {
			c.Roles = append(c.Roles, role)
		}
	}
	c.limitTo(c.grants)
	return c
}

package doctor

import (
	"context"
	"log/slog"
	"strings"

	"dedupledger/internal/config"
	"dedupledger/internal/config/auth"
)

const areaSignIn = "sign-in"

func (p *checker) checkSignIn(ctx context.Context) { p.add(judgeSignIn(ctx, p.Config)) }

// judgeSignIn compares what the identity provider publishes with the settings. It signs nobody in.
func judgeSignIn(ctx context.Context, c *config.Config) (fs Findings) {
	if c.OIDC.Issuer == "" {
		return nil
	}
	var offer auth.Offer
	provider, err := auth.NewProvider(c.OIDC, slog.New(slog.DiscardHandler))
	if err == nil {
		offer, err = provider.Describe(ctx)
	}
	switch {
	case err != nil && c.HTTP.Listen == "": // a filter may lack the API's CA file and network access
		fs.add(Warn, areaSignIn, "run dedup doctor on an API server", "this process serves no API and cannot check the provider: %.500s", oneLine(err))
		return fs
	case err != nil:
		fs.add(Fail, areaSignIn, "check http.oidc.ca_file, and that http.oidc.issuer equals the iss claim of the tokens, including a final slash", "%.500s", oneLine(err))
		return fs
	}
	if c.OIDC.ConsoleURL != "" {
		if !offer.CodeFlow {
			fs.add(Fail, areaSignIn, "remove http.oidc.console_url to accept only bearer tokens", "the provider has no authorization and token endpoints, so browsers cannot sign in")
		}
		if len(offer.UnlistedScopes) > 0 {
			fs.add(Warn, areaSignIn, "check http.oidc.scopes if sign-ins fail with invalid_scope", "the provider does not list the scopes %s", strings.Join(offer.UnlistedScopes, ", "))
		}
	}
	// Loading the configuration has reported an invalid file, if this process needs it.
	if tokens, err := auth.Read(c.HTTP.TokensFile); err == nil && len(tokens.ClaimNames()) == 0 {
		fs.add(Warn, areaSignIn, "add a group or claim entry to http.tokens_file", "no entry gives access to the provider's users")
	}
	return fs.orOK(areaSignIn, "%s publishes %s; the client secret and redirect URI are not checked", c.OIDC.Issuer, counted(offer.Keys, "signing key"))
}

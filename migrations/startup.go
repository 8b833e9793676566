package migrations

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// startupParameters is a URL parameter of ours, which the server never sees.
const startupParameters = "startup_parameters"

var rdsProxyHost = regexp.MustCompile(`\.proxy-[a-z0-9]+\.[a-z0-9.-]+\.amazonaws\.com(\.cn)?\.?$`)

// AdaptToProxy sends c's session settings as SET statements after the login, if the host is
// an RDS Proxy endpoint or the URL has startup_parameters=off. RDS Proxy refuses most startup
// parameters, and pins a session to its server connection at the first SET. PgBouncer in
// transaction mode would pass the settings on to other clients, so this is not the default.
// Call it last, once per configuration.
func AdaptToProxy(c *pgx.ConnConfig) error {
	mode := c.RuntimeParams[startupParameters]
	delete(c.RuntimeParams, startupParameters)
	switch {
	case mode == "on", mode == "" && !rdsProxyHost.MatchString(strings.ToLower(c.Host)):
		return nil
	case mode != "" && mode != "off":
		return errors.New("the PostgreSQL URL is invalid: " + startupParameters + " must be on or off")
	}
	var statements strings.Builder
	for _, name := range slices.Sorted(maps.Keys(c.RuntimeParams)) {
		if name != "application_name" && name != "options" {
			value := strings.NewReplacer(`\`, `\\`, "'", "''").Replace(c.RuntimeParams[name])
			fmt.Fprintf(&statements, "set %s = E'%s';", pgx.Identifier{name}.Sanitize(), value)
			delete(c.RuntimeParams, name)
		}
	}
	c.AfterConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
		if c.ConnectTimeout > 0 { // pgx's own limit ends with the login
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, c.ConnectTimeout)
			defer cancel()
		}
		return conn.Exec(ctx, statements.String()).Close()
	}
	return nil
}

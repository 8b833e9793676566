package integration

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"fmt"
	"io"
	"net"
	"net/url"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/devservices/pki"
	"dedupledger/ledger/cold"
)

// rdsProxy imitates RDS Proxy in front of a bundle's database: it ends TLS, refuses startup
// parameters, checks the password itself and logs in to PostgreSQL with its own.
type rdsProxy struct {
	addr    string
	tls     *tls.Config
	logins  map[string]string // the URL behind each user
	accepts func(user, password string) bool
}

func startRDSProxy(t *testing.T, b *bundle, accepts func(user, password string) bool) *rdsProxy {
	t.Helper()
	authority, err := pki.NewAuthority("rds")
	require.NoError(t, err)
	pair, err := devservices.IssueServer(authority)
	require.NoError(t, err)
	cert, err := tls.X509KeyPair(pair.Certificate, pair.Key)
	require.NoError(t, err)
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	p := &rdsProxy{
		addr: l.Addr().String(), tls: &tls.Config{Certificates: []tls.Certificate{cert}}, accepts: accepts,
		logins: map[string]string{devservices.RoleApp: b.db.AppURL, devservices.RoleOwner: b.db.OwnerURL},
	}
	var running sync.WaitGroup
	running.Go(func() {
		for client, err := l.Accept(); err == nil; client, err = l.Accept() {
			running.Go(func() {
				defer func() { _ = client.Close() }()
				p.serve(t.Context(), client)
			})
		}
	})
	t.Cleanup(func() { _ = l.Close(); running.Wait() })
	return p
}

func (p *rdsProxy) url(user string) string {
	return "postgres://" + user + "@" + p.addr + "/dedup?sslmode=require"
}

func (p *rdsProxy) serve(ctx context.Context, client net.Conn) {
	if _, err := io.ReadFull(client, make([]byte, 8)); err != nil { // the request for TLS
		return
	}
	_, _ = client.Write([]byte("S"))
	client = tls.Server(client, p.tls)
	wire := pgproto3.NewBackend(client, client)
	server, refusal := p.login(ctx, wire)
	if server == nil {
		refusal.Severity = "FATAL"
		wire.Send(&refusal)
		_ = wire.Flush()
		return
	}
	wire.Send(&pgproto3.AuthenticationOk{})
	for name, value := range server.ParameterStatuses {
		wire.Send(&pgproto3.ParameterStatus{Name: name, Value: value})
	}
	wire.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
	_ = wire.Flush()
	var answers sync.WaitGroup
	answers.Go(func() { _, _ = io.Copy(client, server.Conn); _ = client.Close() })
	_, _ = io.Copy(server.Conn, client)
	_ = server.Conn.Close()
	answers.Wait()
}

func (p *rdsProxy) login(ctx context.Context, wire *pgproto3.Backend) (server *pgconn.HijackedConn, refusal pgproto3.ErrorResponse) {
	first, _ := wire.ReceiveStartupMessage()
	startup, ok := first.(*pgproto3.StartupMessage)
	if !ok {
		return nil, refusal
	}
	for name := range startup.Parameters {
		if name != "user" && name != "database" && name != "application_name" {
			return nil, pgproto3.ErrorResponse{Code: "0A000", Message: "unsupported option " + name}
		}
	}
	wire.Send(&pgproto3.AuthenticationCleartextPassword{})
	_ = wire.Flush()
	answer, _ := wire.Receive()
	user := startup.Parameters["user"]
	if sent, ok := answer.(*pgproto3.PasswordMessage); !ok || !p.accepts(user, sent.Password) {
		return nil, pgproto3.ErrorResponse{Code: "28P01", Message: "authentication failed"}
	}
	conn, err := pgconn.Connect(ctx, p.logins[user])
	if err == nil {
		err = conn.SyncConn(ctx)
	}
	if err == nil {
		server, err = conn.Hijack()
	}
	return server, pgproto3.ErrorResponse{Code: "08006", Message: fmt.Sprint(err)}
}

const noStartupParameters = "&startup_parameters=off"

// signedByKey verifies an IAM token's Signature Version 4 as RDS does.
func signedByKey(token, user, secret string) bool {
	u, err := url.Parse("https://" + token)
	if err != nil || u.Query().Get("DBUser") != user || u.Query().Get("Action") != "connect" {
		return false
	}
	q := u.Query()
	sent, date := q.Get("X-Amz-Signature"), q.Get("X-Amz-Date")
	q.Del("X-Amz-Signature")
	day, _, _ := strings.Cut(date, "T")
	scope := day + "/eu-west-1/rds-db/aws4_request"
	request := fmt.Appendf(nil, "GET\n/\n%s\nhost:%s\n\nhost\n%x", q.Encode(), u.Host, sha256.Sum256(nil))
	signature := []byte("AWS4" + secret)
	for _, part := range append(strings.Split(scope, "/"), fmt.Sprintf("AWS4-HMAC-SHA256\n%s\n%s\n%x", date, scope, sha256.Sum256(request))) {
		mac := hmac.New(sha256.New, signature)
		mac.Write([]byte(part))
		signature = mac.Sum(nil)
	}
	return hex.EncodeToString(signature) == sent
}

//suite:full
func TestRDSProxy(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1, Unprepared: true})
	b.ensureTopics(t)
	p := startRDSProxy(t, b, func(string, string) bool { return true })
	b.command(t, []string{"DEDUP_POSTGRES_URL=" + p.url(devservices.RoleOwner) + noStartupParameters}, "migrate", "up")

	code, log := b.launchServe(t, "DEDUP_POSTGRES_URL="+p.url(devservices.RoleApp)).ends(t)
	require.Equal(t, 1, code)
	require.Contains(t, log, "add startup_parameters=off")

	through := p.url(devservices.RoleApp) + noStartupParameters
	f := b.start(t, 0, "DEDUP_POSTGRES_URL="+through, "DEDUP_PROCESSOR_SLOT=auto")
	b.produce(t, distinctOrders("a", 3)...)
	b.check(t)
	require.Equal(t, "NEW", f.check(t, "", "acme:api", "k", shaOne).verdict())
	status, found, err := f.get(t.Context(), "/v1/registrations?scope=acme:api&key=k")
	require.NoError(t, err)
	require.Equal(t, 200, status, found)

	b.asOwner(t, "alter database "+pgx.Identifier{b.db.Name}.Sanitize()+" set default_transaction_isolation = serializable")
	conn, err := cold.Connect(t.Context(), cold.Config{URL: through})
	require.NoError(t, err)
	defer func() { require.NoError(t, conn.Close(t.Context())) }()
	var settings string
	require.NoError(t, conn.QueryRow(t.Context(), `select string_agg(current_setting(name), ', ')
		from unnest('{transaction_isolation,statement_timeout,lock_timeout,jit,search_path,timezone}'::text[]) name`).Scan(&settings))
	require.Equal(t, "read committed, 15s, 5s, off, public, UTC", settings)
}

//suite:full
func TestRDSIAM(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Unprepared: true})
	p := startRDSProxy(t, b, func(user, token string) bool { return signedByKey(token, user, "right") })
	// With keys in the environment the credential chain asks nobody.
	as := func(role, secret string) []string {
		return []string{
			"DEDUP_POSTGRES_URL=" + p.url(role) + noStartupParameters, "DEDUP_POSTGRES_AWS_IAM=true", "AWS_REGION=eu-west-1",
			"AWS_ACCESS_KEY_ID=KEY", "AWS_SECRET_ACCESS_KEY=" + secret, "AWS_SESSION_TOKEN=a/b+c=", "AWS_EC2_METADATA_DISABLED=true",
		}
	}
	b.command(t, as(devservices.RoleOwner, "right"), "migrate", "up")
	b.command(t, as(devservices.RoleOwner, "right"), "months", "ensure")
	f := b.serve(t, as(devservices.RoleApp, "right")...)
	require.Equal(t, "NEW", f.check(t, "", "acme:api", "k", shaOne).verdict())

	code, log := b.launchServe(t, as(devservices.RoleApp, "wrong")...).ends(t)
	require.Equal(t, 1, code)
	require.Contains(t, log, "rds-db:connect")
	require.NotContains(t, log, "X-Amz-")
}

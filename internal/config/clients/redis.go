package clients

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/redis/go-redis/v9"

	"dedupledger/internal/base/connect"
	"dedupledger/internal/config"
)

// ExplainRedis returns the cause and fix of a Redis login, TLS or Cluster error, or "".
func ExplainRedis(r config.Redis, err error) string {
	switch {
	case err == nil:
		return ""
	case redis.HasErrorPrefix(err, "CROSSSLOT") && !r.Cluster:
		return "Redis is a Cluster, where durability: fast needs redis.cluster: true"
	case redis.IsAuthError(err) && r.MasterName != "":
		return "Redis or its Sentinels refuse the login: check redis.username and redis.password_file, and redis.sentinel.username and redis.sentinel.password_file"
	case redis.IsAuthError(err):
		return fmt.Sprintf("Redis refuses the login of %q: check redis.username and redis.password_file", r.Username)
	}
	explained := connect.Service{
		Name: "Redis", TLS: r.TLS, Switch: "redis.tls.enabled", CA: "redis.tls.ca_file", Cert: "redis.tls.cert_file",
	}.Explain(err)
	if why, ok := errors.AsType[*connect.Refusal](explained); ok {
		return why.Sentence
	}
	return ""
}

// RedisDialer connects to Redis, reading the TLS files for each connection.
func RedisDialer(c config.Redis) func(ctx context.Context, network, addr string) (net.Conn, error) {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		return c.TLS.Dial(ctx, &net.Dialer{Timeout: max(time.Second, c.Timeout)}, network, addr)
	}
}

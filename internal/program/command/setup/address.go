package setup

import (
	"errors"
	"net"
	"net/netip"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"unicode"
)

// Kafka adds a list of brokers. Each may have a listener's scheme, such as SASL_SSL://.
// The SASL settings must have been added to s or to environment before.
func (s Settings) Kafka(text string, environment Settings) error {
	var brokers []string
	for _, item := range items(text) {
		scheme, rest := cutScheme(item)
		switch scheme {
		case "ssl", "tls", "sasl_ssl", "kafka+ssl":
			s["kafka.tls.enabled"] = "true"
		case "", "plaintext", "sasl_plaintext", "kafka", "tcp":
		default:
			return errors.New("write host:port, optionally after PLAINTEXT://, SSL://, SASL_PLAINTEXT:// or SASL_SSL://")
		}
		const mechanism = "kafka.sasl.mechanism"
		if strings.Contains(rest, "@") || strings.HasPrefix(scheme, "sasl_") && s[mechanism]+environment[mechanism] == "" {
			return errors.New("give the login with --set: kafka.sasl.mechanism, kafka.sasl.username and kafka.sasl.password_file")
		}
		broker, err := hostPort(strings.TrimSuffix(rest, "/"), "9092")
		if err != nil {
			return err
		}
		brokers = append(brokers, broker)
	}
	s["kafka.brokers"] = strings.Join(brokers, ",")
	return nil
}

// Redis adds a list of hosts or of redis:// or rediss:// URLs.
func (s Settings) Redis(text string) error {
	var addrs []string
	for _, item := range items(text) {
		scheme, rest := cutScheme(item)
		switch scheme {
		case "rediss", "valkeys":
			s["redis.tls.enabled"] = "true"
		case "", "redis", "valkey", "tcp":
		default:
			return errors.New("write host:port, redis://host:port or, for TLS, rediss://host:port")
		}
		// Generated passwords often contain a slash, which url.Parse would take for the path.
		if at := strings.LastIndex(rest, "@"); at >= 0 {
			s.login("redis", rest[:at])
			rest = rest[at+1:]
		}
		host, database, _ := strings.Cut(rest, "/")
		if database != "" && database != "0" {
			return errors.New("only database 0 without URL options is supported; redis.prefix keeps the keys apart")
		}
		addr, err := hostPort(host, "6379")
		if err != nil {
			return err
		}
		addrs = append(addrs, addr)
	}
	s["redis.addrs"] = strings.Join(addrs, ",")
	return nil
}

// SchemaRegistry adds a host or a URL, which may have a login.
func (s Settings) SchemaRegistry(text string) error {
	scheme, rest := cutScheme(strings.TrimSpace(text))
	if at := strings.LastIndex(rest, "@"); at >= 0 {
		s.login("schema_registry", rest[:at])
		rest = rest[at+1:]
	}
	switch scheme {
	case "http", "https":
	case "":
		addr, err := hostPort(rest, "8081")
		if err != nil {
			return errors.New("write host, host:port or a URL such as https://registry:8081")
		}
		scheme, rest = "http", addr
	default:
		return errors.New("the URL must begin with http:// or https://")
	}
	s["schema_registry.url"] = scheme + "://" + strings.TrimSuffix(rest, "/")
	return nil
}

// login reads USER:PASSWORD, or a lone password as redis-cli does.
func (s Settings) login(section, login string) {
	user, password, found := strings.Cut(login, ":")
	if !found {
		user, password = "", login
	}
	for path, value := range map[string]string{section + ".username": user, section + ".password": password} {
		if decoded, err := url.PathUnescape(value); err == nil {
			value = decoded
		}
		if value != "" {
			s[path] = value
		}
	}
}

func items(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || unicode.IsSpace(r) })
}

func cutScheme(text string) (scheme, rest string) {
	if scheme, rest, found := strings.Cut(text, "://"); found {
		return strings.ToLower(scheme), rest
	}
	return "", text
}

var hostName = regexp.MustCompile(`^[\w.-]+$`)

func hostPort(text, defaultPort string) (string, error) {
	host, port, err := net.SplitHostPort(text)
	if err != nil {
		host, port = strings.Trim(text, "[]"), defaultPort
	}
	_, notIP := netip.ParseAddr(host)
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 || notIP != nil && !hostName.MatchString(host) {
		return "", errors.New("write host or host:port, several separated by commas; give other options with --set")
	}
	return net.JoinHostPort(host, port), nil
}

package connect

import (
	"errors"
	"net/url"
	"regexp"
	"strings"
)

// errURL replaces the parser's error, which repeats the URL and with it a password.
var errURL = errors.New("no URL")

// hostList splits a URL into what precedes its hosts, the hosts and the rest.
var hostList = regexp.MustCompile(`(?s)^([^/]*//(?:[^/?#]*@)?)([^/?#]*)(.*)$`)

// ParsePostgresURL is url.Parse for libpq's URLs, whose host may be a list such as
// a:5432,b or [::1]:1,[::1]:2, or an escaped socket directory. Host holds the whole list.
func ParsePostgresURL(text string) (*url.URL, error) {
	parts := hostList.FindStringSubmatch(text)
	if parts == nil {
		parts = []string{text, text, "", ""}
	}
	u, err := url.Parse(parts[1] + parts[3])
	if err != nil {
		return nil, errURL
	}
	for host := range strings.SplitSeq(parts[2], ",") {
		if _, err := url.Parse("//" + host); err != nil && !strings.HasPrefix(strings.ToUpper(host), "%2F") {
			return nil, errURL
		}
	}
	if u.Host, err = url.PathUnescape(parts[2]); err != nil {
		return nil, errURL
	}
	return u, nil
}

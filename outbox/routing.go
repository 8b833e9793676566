package outbox

import (
	"context"
	"errors"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Router sends each message to the destination in its partner's agreement.
type Router struct {
	// Kafka is needed only for topics.
	Kafka *kgo.Client
	// Transport is as in [HTTPSender].
	Transport http.RoundTripper
	// Header, if set, returns a partner's credentials for each request.
	Header func(partner string) (http.Header, error)
}

// Send uses an [HTTPSender], a [FileSender] or a [KafkaSender].
func (r *Router) Send(ctx context.Context, d *Delivery) (err error) {
	switch to := d.Destination; {
	case to.URL != "":
		sender := HTTPSender{URL: to.URL, Transport: r.Transport}
		if r.Header != nil {
			if sender.Header, err = r.Header(d.Partner); err != nil {
				return &SendError{Code: "http.no_credentials", Pause: true, Err: err}
			}
		}
		return sender.Send(ctx, d)
	case to.Dir != "":
		return (&FileSender{Dir: to.Dir}).Send(ctx, d)
	case to.Topic == "":
		return &SendError{Code: "send.no_destination", Pause: true}
	case r.Kafka == nil:
		return &SendError{Code: "kafka.no_brokers", Pause: true, Err: errors.New("the relay has no Kafka client")}
	}
	return (&KafkaSender{Client: r.Kafka, Topic: d.Destination.Topic}).Send(ctx, d)
}

// adopt takes the destination of a built-in sender.
func (c *RelayConfig) adopt(sender Sender) {
	switch s := sender.(type) {
	case *Router:
		c.Routed = true
	case *HTTPSender:
		c.Destination = Destination{URL: s.URL}
	case *KafkaSender:
		c.Destination = Destination{Topic: s.Topic}
	case *FileSender:
		dir, _ := filepath.Abs(s.Dir) // if that fails, the relay takes only partners without a destination
		c.Destination = Destination{Dir: dir}
	}
}

// own is the parameter of dedup_outbox_pick.
func (c *RelayConfig) own() []string {
	if c.Routed {
		return nil
	}
	return c.Destination.target()
}

func (d Destination) target() []string { return []string{d.URL, d.Dir, d.Topic} }

// Serves reports whether the relay takes the messages of an agreement.
func (r *Relay) Serves(a Agreement) bool {
	c, none := &r.config, a.Destination == Destination{}
	switch {
	case c.Partners != nil && !slices.Contains(c.Partners, a.Partner):
		return false
	case c.Routed:
		return !none
	}
	return none || slices.Equal(a.Destination.target(), c.own())
}

// survey warns of partners without a destination, once a minute and only if they have changed.
// It leaves database failures to the next step.
func (d *dispatcher) survey(ctx context.Context) {
	c := &d.config
	if !c.Routed && c.Destination == (Destination{}) || time.Since(d.surveyed) < time.Minute {
		return
	}
	d.surveyed = time.Now()
	ctx, cancel := context.WithTimeout(ctx, scrapeTimeout)
	defer cancel()
	partners, err := ListPartners(ctx, d.pool)
	if err != nil {
		return
	}
	var names []string
	served := 0
	for _, p := range partners {
		if d.Serves(p.Agreement) {
			served++
		}
		if p.Destination == (Destination{}) && (c.Partners == nil || slices.Contains(c.Partners, p.Partner)) {
			names = append(names, p.Partner)
		}
	}
	list := strings.Join(names[:min(len(names), 20)], ",")
	switch {
	case list == "" || list == d.warned:
	case c.Routed:
		c.Logger.Warn("outbox relay skips partners without a destination", "count", len(names), "partners", list)
	case served > 1:
		c.Logger.Warn("outbox relay sends the messages of several partners to one destination; if that is intended, put it in their agreements",
			"count", len(names), "partners", list)
	default:
		list = ""
	}
	d.warned = list
}

//go:build long

package integration

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

// doorEvent is an event whose payload repeats, so that only its header identifies it.
func doorEvent(flow string, id int) message {
	return message{
		Key: "acme:" + flow, Value: []byte(`{"door":7,"state":"open"}`),
		Headers: []kgo.RecordHeader{{Key: "Event-Id", Value: fmt.Append(nil, id)}},
	}
}

func TestAReplacedKeyHoldsNothingThatTheNewKeyTellsApart(t *testing.T) {
	t.Parallel()
	const before = `- {match: "acme:bells", extractors: [json], json_pointers: [/door]}
  - {match: "acme:{doors,rooms}", extractors: [content]}`
	const after = `- {match: "acme:{doors,bells}", extractors: [headers], key_headers: [event-id]}
  - {match: "acme:rooms", extractors: [json], json_pointers: [/door]}`
	b := newBundle(t, setup{Partitions: 1})
	old, changed := b.withRules(t, "  "+before+"\n"), b.configWith(t, "new.yaml", "  "+after+"\n")
	f := old.start(t, 0, oneSession)
	require.Equal(t, []string{"NEW", "SEEN", "NEW", "SEEN", "NEW"},
		b.verdictsOf(t, doorEvent("doors", 1), doorEvent("doors", 2), doorEvent("bells", 1), doorEvent("bells", 2), doorEvent("rooms", 1)))
	f.term(t)

	tried := old.try(t, nil, "try", b.raw[0], "--against", changed.config)
	said := changed.command(t, nil, "config", "activate")
	f = changed.start(t, 0, oneSession)
	var fifty []message
	for id := range 50 {
		fifty = append(fifty, doorEvent("doors", 100+id))
	}
	require.Equal(t, slices.Repeat([]string{"NEW"}, 50), b.verdictsOf(t, fifty...))
	require.Regexp(t, `warning: .*acme:doors.*can pass`, said)
	require.Equal(t, []string{"SEEN", "SEEN", "SEEN"}, b.verdictsOf(t, fifty[0], doorEvent("rooms", 2), doorEvent("bells", 3)),
		"by the new key; by a key from the same value; by an old key that nobody has declared wrong")
	require.Regexp(t, `warning: 1 of .*--wrong-keys acme:bells`, tried.stderr)

	require.Equal(t, 1, changed.try(t, nil, "config", "activate", "--wrong-keys", "acme:bels").code)
	require.Regexp(t, `warning: .*acme:bells.*can pass`, changed.command(t, nil, "config", "activate", "--wrong-keys", "acme:bells"))
	require.Equal(t, []string{"NEW", "SEEN"}, b.verdictsOf(t, doorEvent("bells", 4), doorEvent("bells", 4)))
	f.term(t)
}

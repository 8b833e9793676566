package verdicts

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/topics"
)

const (
	rawTopic    = "raw"
	opensReview = " +review"
	namesFirst  = " version-of="
)

type verdictCase struct {
	title string
	hub   bool // it runs under preset: hub
	sends []send
}

// send is one record of a case.
type send struct {
	text     string // the line before its arrow
	flow     string
	record   *kgo.Record
	want     string
	underHub string // the result under the preset, if that differs
	channel  string

	releases []release // that follow it
}

// release is what a clerk or a consumer does about a record.
type release struct {
	verb     string
	of       int // the index of the record
	want     string
	underHub string
}

var (
	sendLine    = regexp.MustCompile("^(send +(`[^`]*`|[^` ]+)(.*?)) +-> +((?:NEW|SEEN|DRIFT|INVALID)(?: [^ +]+)?(?: \\+review| version-of=\\d+)?)$")
	releaseLine = regexp.MustCompile(`^\w+ +(\d+) +-> +(sent(?: version-of=\d+)?|refused \w+|done|repeated)$`)
	placeholder = regexp.MustCompile(`\$\{(\w+)=([^}]*)\}`)
)

func parseCases(text string) (cases []verdictCase, err error) {
	var flow string
	for n, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		switch word, rest, _ := strings.Cut(line, " "); {
		case line == "" || line[0] == '#':
		case word == "case":
			cases, flow = append(cases, verdictCase{title: rest}), ""
		case len(cases) == 0:
			err = errors.New("expected: case TITLE")
		case word == "flow":
			flow = rest
		case line == "preset hub":
			cases[len(cases)-1].hub = true
		case word == "hub" && len(cases[len(cases)-1].sends) > 0:
			cases[len(cases)-1].differ(strings.TrimLeft(rest, " ->"))
		case slices.Contains([]string{"release", "bulk", "reject", "counts", "repeats", "forget", "deliver", "hold"}, word):
			err = cases[len(cases)-1].addRelease(line)
		default:
			err = cases[len(cases)-1].add(line, flow)
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", n+1, err)
		}
	}
	if len(cases) == 0 || slices.ContainsFunc(cases, func(c verdictCase) bool { return len(c.sends) == 0 }) {
		return nil, errors.New("a file needs a case, and a case needs a record")
	}
	return cases, nil
}

func (c *verdictCase) add(line, flow string) (err error) {
	parts := sendLine.FindStringSubmatch(line)
	if parts == nil {
		return errors.New("expected: send PAYLOAD OPTIONS -> VERDICT [REASON] [+review]")
	}
	// Offsets run through the case. A partition may have holes.
	rec := &kgo.Record{Topic: rawTopic, Offset: int64(len(c.sends)), Timestamp: time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)}
	if rec.Value, err = readPayload(parts[2]); err != nil {
		return err
	}
	for option := range strings.FieldsSeq(parts[3]) {
		if err := setOption(rec, option); err != nil {
			return fmt.Errorf("%s: %w", option, err)
		}
	}
	if placeholder.Match(rec.Value) {
		rec.Value = placeholder.ReplaceAll(rec.Value, []byte("$2"))
	}
	channel, _ := topics.Last(rec.Headers, "flow")
	c.sends = append(c.sends, send{text: parts[1], flow: flow, channel: cmp.Or(string(channel), "in"), record: rec, want: parts[4]})
	return nil
}

func (c *verdictCase) addRelease(line string) error {
	parts := releaseLine.FindStringSubmatch(line)
	if parts == nil {
		return errors.New("expected: release RECORD -> sent [version-of=RECORD], or refused CAUSE")
	}
	n, err := strconv.Atoi(parts[1])
	if err != nil || n < 1 || n > len(c.sends) {
		return errors.New("no such record so far")
	}
	last := &c.sends[len(c.sends)-1]
	last.releases = append(last.releases, release{verb: strings.Fields(line)[0], of: n - 1, want: parts[2]})
	return nil
}

func (x release) line(result string) string {
	return fmt.Sprintf("\n%s %d -> %s", x.verb, x.of+1, result)
}

// differ gives the last line another result under the preset.
func (c *verdictCase) differ(want string) {
	if last := &c.sends[len(c.sends)-1]; len(last.releases) > 0 {
		last.releases[len(last.releases)-1].underHub = want
	} else {
		last.underHub = want
	}
}

// underPreset returns the case as the preset must decide it. It needs no alias, and has its own hash.
func (c *verdictCase) underPreset() *verdictCase {
	spelling := strings.NewReplacer(" alias", "", "hash.body/1", "hash.body/4", "hash.body/2", "hash.body/4")
	hub := verdictCase{title: c.title, hub: true}
	for _, s := range c.sends {
		if !strings.Contains(s.flow, "extractors") {
			s.want = spelling.Replace(s.want)
		}
		s.want, s.releases = cmp.Or(s.underHub, s.want), slices.Clone(s.releases)
		for i, x := range s.releases {
			s.releases[i].want = cmp.Or(x.underHub, x.want)
		}
		hub.sends = append(hub.sends, s)
	}
	return &hub
}

// wanted returns each record's result, with the releases that follow it.
func (c *verdictCase) wanted() (all []string) {
	for _, s := range c.sends {
		for _, x := range s.releases {
			s.want += x.line(x.want)
		}
		all = append(all, s.want)
	}
	return all
}

// verdicts returns only the verdicts and reasons.
func (c *verdictCase) verdicts() (all []string) {
	for _, s := range c.sends {
		verdict, _, _ := strings.Cut(strings.TrimSuffix(s.want, opensReview), namesFirst)
		all = append(all, verdict)
	}
	return all
}

// untilReleased returns the records before the first release or rejection that is carried out, for what has no review queue.
func (c *verdictCase) untilReleased() *verdictCase {
	head := *c
	head.sends = nil
	for _, s := range c.sends {
		sent := slices.ContainsFunc(s.releases, func(x release) bool { return !strings.HasPrefix(x.want, "refused") })
		s.releases = nil
		if head.sends = append(head.sends, s); sent {
			break
		}
	}
	return &head
}

func readPayload(word string) ([]byte, error) {
	switch {
	case word == "null":
		return nil, nil
	case word[0] == '`':
		return []byte(strings.Trim(word, "`")), nil
	}
	return os.ReadFile(filepath.Join("testdata", word))
}

func setOption(rec *kgo.Record, option string) error {
	switch name, value, ok := strings.Cut(option, "="); {
	case !ok:
		return errors.New("expected NAME=VALUE")
	case name == "@key":
		rec.Key = []byte(value)
	case name == "@time":
		after, err := time.ParseDuration(value)
		rec.Timestamp = rec.Timestamp.Add(after)
		return err
	case name == "@partition":
		n, err := strconv.ParseUint(value, 10, 8)
		rec.Partition = int32(n)
		return err
	case strings.HasPrefix(name, "@"):
		rec.Headers = append(rec.Headers, kgo.RecordHeader{Key: name[1:], Value: []byte(value)})
	default:
		named := regexp.MustCompile(`\$\{` + regexp.QuoteMeta(name) + `=[^}]*\}`)
		if !named.Match(rec.Value) {
			return errors.New("the payload has no such placeholder")
		}
		rec.Value = named.ReplaceAllLiteral(rec.Value, []byte(value))
	}
	return nil
}

// with writes the case with these results, so that a failure is a difference of two texts.
func (c *verdictCase) with(results []string) string {
	var text strings.Builder
	for i, s := range c.sends[:len(results)] {
		if i == 0 || s.flow != c.sends[i-1].flow {
			fmt.Fprintln(&text, "flow", s.flow)
		}
		fmt.Fprintln(&text, s.text, "->", results[i])
	}
	return text.String()
}

func TestAMistypedCaseIsRefused(t *testing.T) {
	t.Parallel()
	for text, cause := range map[string]string{
		"send null -> NEW":                        "line 1",
		"case a":                                  "needs a record",
		"case a\nsent null -> NEW":                "line 2",
		"case a\nrelease 1 -> sent":               "no such record",
		"case a\nsend null":                       "VERDICT",
		"case a\nsend absent.edi -> NEW":          "absent.edi",
		"case a\nsend order.edi quantum=1 -> NEW": "placeholder",
		"case a\nsend null @time=noon -> NEW":     "@time",
	} {
		_, err := parseCases(text)
		require.ErrorContains(t, err, cause, text)
	}
}

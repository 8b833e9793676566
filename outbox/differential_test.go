package outbox_test

import (
	"encoding/json"
	"flag"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
	"dedupledger/outbox"
)

var (
	seed    = flag.Uint64("seed", 1, "seed of the differential test")
	mutants = flag.Int("mutants", 800, "inputs per format in the differential test")
)

// controlNumber is the key of every put that judge makes.
const controlNumber = "000000001"

// judge compares put and filter on one format.
type judge struct {
	fixture
	format string
	chain  msgkey.Chain
}

func newJudge(t *testing.T, format string) judge {
	t.Helper()
	chain, err := msgkey.Options{Version: msgkey.CurrentVersion()}.NewChain(format)
	require.NoError(t, err)
	return judge{setup(t, outbox.Agreement{Partner: "a", Envelope: outbox.Envelope(format)}), format, chain}
}

// stamp returns what a put would store, and rolls it back.
func (j judge) stamp(input string) (stored []byte, err error) {
	ctx := j.t.Context()
	tx, err := j.pool.Begin(ctx)
	require.NoError(j.t, err)
	defer func() { require.NoError(j.t, tx.Rollback(ctx)) }()
	r, err := outbox.Put(ctx, tx, outbox.Message{Partner: "a", Intention: "1", Payload: []byte(input)})
	if err != nil {
		require.ErrorIs(j.t, err, outbox.ErrEnvelope, "%q", input)
		return nil, err
	}
	require.NoError(j.t, tx.QueryRow(ctx, "select payload from dedup_outbox where id = $1", r.ID).Scan(&stored))
	return stored, nil
}

// compare requires that the filter reads the key from whatever the put stores, and that the put
// stores whatever the filter accepts.
func (j judge) compare(input string) (accepted bool) {
	j.t.Helper()
	stored, err := j.stamp(input)
	before, code := j.chain.Extract(&msgkey.Message{Value: []byte(input)})
	if err != nil {
		require.True(j.t, code != "" || stricter(input, err), "only the put refuses %q: %v", input, err)
		return false
	}
	after, refusal := j.chain.Extract(&msgkey.Message{Value: stored})
	require.Empty(j.t, refusal, "only the filter refuses %q, stored as %q", input, stored)
	require.Contains(j.t, after.Key, "/"+controlNumber, "%q", input)
	if code == "" {
		require.Equal(j.t, strings.Split(before.Key, "/")[:2], strings.Split(after.Key, "/")[:2], "%q", input)
	}
	return true
}

var embeddedHeader = regexp.MustCompile(`(?s)..(UNB.UNO[A-Z].|ISA.00.)`)

// stricter lists what the filter tolerates from others, but a sender must not write.
func stricter(input string, err error) bool {
	text, start := err.Error(), strings.TrimLeft(strings.TrimPrefix(input, "\ufeff"), " \t\r\n\x00")
	switch {
	case !slices.Contains([]string{"UNA", "UNB", "ISA"}, start[:min(3, len(start))]), strings.HasPrefix(start[min(1, len(start)):], "\x00"):
		return true // UTF-16, or mailbox lines in front
	case strings.Contains(text, "terminated UNZ"): // key version 1 refuses it
		return regexp.MustCompile(`Z[^']*$`).MatchString(input)
	case strings.Contains(text, "several interchanges"): // one that is cut in mid-segment before a whole one
		return embeddedHeader.MatchString(strings.NewReplacer("\r", "", "\n", "").Replace(start))
	}
	return strings.Contains(text, "key contains a separator")
}

func wrap(s string, width int) string {
	var lines []string
	for line := range slices.Chunk([]byte(s), width) {
		lines = append(lines, string(line))
	}
	return strings.Join(lines, "\r\n")
}

// samples are valid interchanges, by format.
func samples() map[string][]string {
	e, x := replace(edifact, "CONTROLNO", controlNumber), replace(x12, "CONTROLNO", controlNumber)
	binary := replace(x, "SE*", "BIN*22*\xff~IEA*1*000000001~\x00ISA~BDS*B64*5*~GS*\\~REF*VISA*PACKAGE*~SE*")
	return map[string][]string{
		msgkey.EDIFACT: {
			e, "UNA:+.? '" + e, wrap(e, 23), replace(e, "'U", "'\r\n U"), "UNA:|.\\ ~" + replace(e, "+", "|", "?", `\`, "'", "~"),
			"UNA\xb0+.  \n" + replace(e, "?'", "?", ":", "\xb0", "'", "\n"), replace(e, "?'", "", "+", "\x1d", "'", "\x1c", ":", "\x1f"),
		},
		msgkey.X12: {x, binary, wrap(x, 80), wrap(binary, 35), replace(x, "~", "~\r\n"), replace(x, "~", "\r\n"), replace(x, "~", "…", "*", "\xa6"), replace(x, "~", `\`)},
	}
}

func TestPutAndFilterAgreeOnKnownCases(t *testing.T) {
	t.Parallel()
	for format, valid := range samples() {
		j, whole := newJudge(t, format), valid[0]
		for _, sample := range valid {
			stored, err := j.stamp(sample)
			require.NoError(t, err, "%q", sample)
			require.Equal(t, replace(sample, "\r\n", ""), replace(string(stored), "\r\n", ""))
			require.True(t, j.compare(sample))
		}
		for _, bad := range []string{
			whole + "\r\n\r\n" + whole, whole + "\n \n" + whole, whole[:len(whole)-16] + whole, whole[:len(whole)-25] + whole, whole + "x",
			replace(whole, "+A+", "++", "*A              *", "*A*"), replace(whole, "+B+", "+:14+", "*B ", "*  "), replace(whole, "UNOC", "", ":~", "~~"),
		} {
			require.False(t, j.compare(bad), "%q", bad)
		}
	}
}

func TestPutAndFilterAgreeOnTheFiltersVectors(t *testing.T) {
	t.Parallel()
	var inputs []string
	for _, name := range []string{"message-keys", "more-keys"} {
		file, err := os.Open("../internal/core/msgkey/testdata/" + name + ".jsonl")
		require.NoError(t, err)
		defer file.Close()
		for vectors := json.NewDecoder(file); vectors.More(); {
			var v struct {
				Payload []byte `json:"payload_base64"`
			}
			require.NoError(t, vectors.Decode(&v))
			inputs = append(inputs, string(v.Payload))
		}
	}
	for format := range samples() {
		j, accepted := newJudge(t, format), 0
		for _, input := range inputs {
			if j.compare(input) {
				accepted++
			}
		}
		require.Greater(t, accepted, 15, format)
	}
}

func TestPutAndFilterAgreeOnMutants(t *testing.T) {
	t.Parallel()
	for format, valid := range samples() {
		t.Run(format, func(t *testing.T) {
			t.Parallel()
			j, rng, accepted := newJudge(t, format), rand.New(rand.NewPCG(*seed, 0)), 0
			for range *mutants {
				input := valid[rng.IntN(len(valid))]
				for range 1 + rng.IntN(3) {
					input = mutate(rng, input, valid[rng.IntN(len(valid))])
				}
				if j.compare(input) {
					accepted++
				}
			}
			require.InDelta(t, 0.5, float64(accepted)/float64(*mutants), 0.4, "both verdicts must be common")
		})
	}
}

func mutate(rng *rand.Rand, s, other string) string {
	pieces := strings.Split("\n|\r\n| |\t|\x00|\x1a|\xfc|\\|'|+|:|?|??|?'|~|*|0|A|'UNZ+1+000000001'|'UNB|UNA|~IEA*1*000000001~|~ISA|~BIN*3*|~GS*PO*A*B*1*1**X~|~GE*1~|\xef\xbb\xbf", "|")
	piece, at := pieces[rng.IntN(len(pieces))], rng.IntN(len(s)+1)
	switch rng.IntN(10) {
	case 0:
		return s[:at] + s[min(len(s), at+1+rng.IntN(10)):]
	case 1:
		return s[:at] + other[:rng.IntN(2)*len(other)]
	case 2:
		return s + piece
	case 3:
		return piece + s
	case 4, 5:
		return s[:at] + piece + s[min(len(s), at+len(piece)):]
	}
	return s[:at] + piece + s[at:]
}

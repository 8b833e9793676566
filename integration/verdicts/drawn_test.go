package verdicts

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// drawnOrder is what a drawn record says.
type drawnOrder struct{ envelope, number, issuer, version string }

// Few values, so that numbers and payloads meet in ways that nobody has written down.
//
//suite:full
func TestDrawnCases(t *testing.T) {
	t.Parallel()
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			c := verdictCase{hub: seed%2 == 1}
			defer func() {
				if t.Failed() {
					t.Log("\n" + c.with(c.wanted()))
				}
			}()
			orders := c.drawRecords(t, random, seed%4 == 3, seed%8 == 5)
			c.drawRelease(t, random, random.IntN(len(orders)))
			c.drawRelease(t, random, len(orders)-1)
			c.checkLastWord(t, orders)
			c.checkVersions(t, orders)
			c.check(t)
		})
	}
}

// drawRecords also draws each record's issuer and dedup-key if named is set, and an issuer or none if omitted is.
func (c *verdictCase) drawRecords(t *testing.T, random *rand.Rand, named, omitted bool) (orders []drawnOrder) {
	t.Helper()
	oneOf := func(values ...string) string { return values[random.IntN(len(values))] }
	flow := "aliases: [document], " + oneOf("on_drift: review", "on_drift: review", "on_drift: drop", "on_drift: pass", "on_drift: pass", "mode: observe")
	controls, quantities := 5+random.IntN(2)*20, 1+random.IntN(3)
	types := strings.Split(oneOf("ORDERS bgm=220,ORDCHG bgm=230", "DESADV bgm=351"), ",")
	for range 10 {
		o := drawnOrder{
			envelope: fmt.Sprint("control=", 1+random.IntN(controls)), number: "number=" + oneOf("A", "A", "A", "B"),
			version: fmt.Sprintf("quantity=%d0 function=%s", 1+random.IntN(quantities), oneOf("9", "9", "5")),
		}
		time := " time=" + oneOf("0800", "0900")
		line := fmt.Sprintf("send order.edi %s %s %s%s", o.envelope, o.number, o.version, time)
		if c.hub { // only identical bytes are a retry
			made := " date=20261102" + oneOf("0800", "0900")
			o.envelope, o.version = o.envelope+made, fmt.Sprintf("quantity=%d0 type=%s+%s+%s", 1+random.IntN(quantities), oneOf(types...), o.number[len("number="):], oneOf("9", "9", "5", "1"))
			line = fmt.Sprintf("send message.edi %s %s format=203 @flow=%s", o.envelope, o.version, oneOf("as2", "sftp"))
		}
		if named || omitted {
			party := " party=" + map[bool]string{false: "BY+", true: "SU+"}[len(types) == 1] + oneOf("1", "1", "2")
			if o.issuer = party; omitted {
				o.issuer = oneOf(party, party, "")
			}
			if line += o.issuer; named {
				line += oneOf("", "", " @dedup-key=a", " @dedup-key=b")
			}
		}
		require.NoError(t, c.add(line+" -> NEW", flow))
		orders = append(orders, o)
	}
	c.takeResults(t)
	return orders
}

// drawRelease releases, after a record, one of the review items up to there.
func (c *verdictCase) drawRelease(t *testing.T, random *rand.Rand, after int) {
	t.Helper()
	for _, i := range random.Perm(after + 1) {
		if strings.HasSuffix(c.sends[i].want, opensReview) {
			c.sends[after].releases = append(c.sends[after].releases, release{verb: "release", of: i})
			c.takeResults(t)
			return
		}
	}
}

// takeResults expects what PostgreSQL makes of single records.
func (c *verdictCase) takeResults(t *testing.T) {
	t.Helper()
	for i := range c.sends {
		c.sends[i].want = namesFirst
	}
	for i, result := range newRun(t, c, postgres).register(0, 1).withItems() {
		lines := strings.Split(result, "\n")
		c.sends[i].want = lines[0]
		for n, line := range lines[1:] {
			_, c.sends[i].releases[n].want, _ = strings.Cut(line, " -> ")
		}
	}
}

// checkLastWord fails if a release has replaced the version that its partner sent last. It knows nothing of the ledger.
func (c *verdictCase) checkLastWord(t *testing.T, orders []drawnOrder) {
	t.Helper()
	consumer, lastWord := map[string]string{}, map[string]int{}
	for i, o := range orders {
		if !slices.Contains(orders[:i], o) { // else it is a retry
			lastWord[o.number+o.issuer] = i
		}
		if want := c.sends[i].want; want == "NEW" || strings.HasPrefix(want, "DRIFT correction") {
			consumer[o.number+o.issuer] = o.version
		}
		for _, x := range c.sends[i].releases {
			if sent := orders[x.of]; strings.HasPrefix(x.want, "sent") {
				last := lastWord[sent.number+sent.issuer]
				require.False(t, last > x.of && orders[last].version == consumer[sent.number+sent.issuer], "release %d undoes record %d", x.of+1, last+1)
				consumer[sent.number+sent.issuer] = sent.version
			}
		}
	}
}

// checkVersions fails if two numbers, or two named issuers, share a dedup-version-of.
func (c *verdictCase) checkVersions(t *testing.T, orders []drawnOrder) {
	t.Helper()
	issuers := map[int]string{} // by the first version
	for i, s := range c.sends {
		for _, x := range append([]release{{of: i, want: s.want}}, s.releases...) {
			if _, first, names := strings.Cut(x.want, namesFirst); names {
				n, err := strconv.Atoi(first)
				require.NoError(t, err)
				require.Equal(t, orders[n-1].number, orders[x.of].number, "record %d", x.of+1)
				issuers[n] = cmp.Or(issuers[n], orders[n-1].issuer, orders[x.of].issuer)
				require.Contains(t, []string{"", issuers[n]}, orders[x.of].issuer, "record %d", x.of+1)
			}
		}
	}
}

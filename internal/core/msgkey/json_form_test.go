package msgkey_test

import (
	"encoding/json"
	"fmt"
	"math/big"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/gowebpki/jcs"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
)

func TestJCSNeverRounds(t *testing.T) {
	t.Parallel()
	old, exact := ignoring(t, "jcs"), ignoring(t, "jcs").For(msgkey.Version3)
	require.Equal(t, "jcs/1", exact.For(msgkey.Version2).String())
	require.Equal(t, "jcs/2", exact.String())
	for number, want := range map[string]string{
		"1.000000000000000001": "1.000000000000000001", "9007199254740993.0": "9007199254740993", "90071992547409930e-1": "9007199254740993",
		"1e-400": "1e-400", "-1.5E+400": "-1.5e+400", "4e-324": "4e-324", "0.10000000000000001": "0.10000000000000001",
		"123456789012345678901234567890": "1.2345678901234567890123456789e+29",
	} {
		m := &msgkey.Message{Value: []byte("[" + number + "]")}
		_, ok := old.Form(m)
		require.False(t, ok, number)
		form, ok := exact.Form(m)
		require.True(t, ok, number)
		require.Equal(t, "["+want+"]", string(form))
	}
}

func TestJCSKeepsTheValueOfEveryNumber(t *testing.T) {
	t.Parallel()
	random, exact := rand.New(rand.NewPCG(3, 4)), ignoring(t, "jcs").For(msgkey.Version3)
	for range 3000 {
		number := fmt.Sprintf("%d.%0*de%d", random.Int64()>>random.IntN(64)*int64(1-2*random.IntN(2)), random.IntN(25), random.Int64()>>random.IntN(64), random.IntN(60)-30)
		form, ok := exact.Form(&msgkey.Message{Value: []byte("[" + number + "]")})
		require.True(t, ok, number)
		want, _ := new(big.Rat).SetString(number)
		got, ok := new(big.Rat).SetString(strings.Trim(string(form), "[]"))
		require.True(t, ok, number)
		require.Zero(t, want.Cmp(got), "%s became %s", number, form)
		requireReleasedJCS(t, []byte("["+number+"]"))
	}
}

// requireReleasedJCS compares jcs/1 with the library that made the stored hashes.
func requireReleasedJCS(t *testing.T, value []byte) bool {
	t.Helper()
	form, ok := ignoring(t, "jcs").Form(&msgkey.Message{Value: value})
	if ok {
		want, err := jcs.Transform(value)
		require.NoError(t, err)
		require.Equal(t, string(want), string(form))
	}
	return ok
}

func jcsSamples() []string {
	return []string{
		`{"\u20ac":1,"\r":2,"\ufb33":3,"1":4,"😀":5,"\u0080":6,"ö":7,"":8,"1\"":9,"\ud83d\ude01":0}`,
		`[333333333.3333333,1E30,4.50,2e-3,0.000000000000000000000000001,-0,0.0e5,1e21,1e20,1e-6,1e-7,5e-324,1.7976931348623157e308]`,
		`{"s":"\u20ac$\u000F\u000aA'\u0042\u0022\u005c\\\"\/\u007f\b","l":[null,true,false],"e":{},"a":[]}`,
		` { "b" : { "d" : [ { "z":1, "y":{} } , [ ] ] , "c" : 2 } , "a" : { "x" : { "w" : 1 } } } `,
	}
}

func TestJCSKeepsItsReleasedForm(t *testing.T) {
	t.Parallel()
	for _, sample := range jcsSamples() {
		require.True(t, requireReleasedJCS(t, []byte(sample)), sample)
	}
}

func FuzzJCS(f *testing.F) {
	for _, sample := range jcsSamples() {
		f.Add(sample)
	}
	exact := ignoring(f, "jcs").For(msgkey.Version3)
	chain, err := msgkey.Options{Version: msgkey.Version3, JSONPointers: []string{"/0/1"}}.NewChain(msgkey.JSON)
	require.NoError(f, err)
	f.Fuzz(func(t *testing.T, text string) {
		value := []byte("[" + text + "]")
		requireReleasedJCS(t, value)
		require.Equal(t, json.Valid(value), msgkey.ValidJSON(value))
		var reused msgkey.Message
		reused.Reset(value, nil)
		modes := []msgkey.Mode{exact, exact}
		require.Equal(t, keyAndHashes(chain, modes, &msgkey.Message{Value: value}), keyAndHashes(chain, modes, &reused))
		form, ok := exact.Form(&msgkey.Message{Value: value})
		if !ok {
			return
		}
		require.True(t, json.Valid(value))
		if again, ok := exact.Form(&msgkey.Message{Value: form}); ok { // unless an exponent grew past its limit
			require.Equal(t, form, again)
		}
	})
}

func TestValidJSONEqualsTheStandardLibrary(t *testing.T) {
	t.Parallel()
	const sample, marks = `{"a": [1, -0.5e+3, true, null, "\u00e4\n"], "b": {"": false}}`, "{}[]:,\"\\ \f\x00\xff01-+.eEu"
	texts := []string{"", strings.Repeat("[", 300) + strings.Repeat("]", 300)}
	for i := range len(sample) {
		texts = append(texts, sample[:i], sample[:i]+sample[i+1:])
		for j := range len(marks) {
			texts = append(texts, sample[:i]+marks[j:j+1]+sample[i:], sample[:i]+marks[j:j+1]+sample[i+1:])
		}
	}
	for _, text := range texts {
		require.Equal(t, json.Valid([]byte(text)), msgkey.ValidJSON([]byte(text)), "%q", text)
	}
}

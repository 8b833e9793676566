package rules

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/dev/testwrap"
	"dedupledger/internal/keys/split"
	"dedupledger/topics"
)

func TestANACHAFileIsKnownByItsHeader(t *testing.T) {
	t.Parallel()
	file := testwrap.NACHA(1, 5)
	otherAccount := strings.Replace(file, "41001", "77002", 1)

	set := setWithTypes(t, "[]")
	require.Equal(t, typedKey(set, file).Key, typedKey(set, otherAccount).Key)
	require.NotEqual(t, typedKey(set, file).CanonicalSHA256, typedKey(set, otherAccount).CanonicalSHA256)

	once := setWithTypes(t, "[]", Rule{DocumentClasses: builtin([]string{"nacha=once"})})
	require.NotEqual(t, typedKey(once, file).Key, typedKey(once, otherAccount).Key)
	require.Equal(t, typedKey(once, file).Aliases, typedKey(once, testwrap.NACHA(2, 5)).Aliases, "a regenerated file still needs a review")
}

func TestOnlyNACHAIsLookedUpUnderVersion7(t *testing.T) {
	t.Parallel()
	set := splittingSet(t, FormatsAll)
	invoice := testwrap.Invoice(1, "A")
	for _, file := range []string{
		frozenText(t, "timed order change"), frozenText(t, "X12"), invoice, testwrap.Mail(1, "a", invoice, "b"),
		testwrap.Pain(1, "A"), `{"id": 1}`, "a;b",
	} {
		require.Equal(t, overSFTP(set.At(msgkey.Version7), file, ""), overSFTP(set.At(msgkey.Version9), file, ""), file)
		require.Equal(t, overSFTP(set.At(msgkey.Version7), file, "").Key, overSFTP(set, file, "").Key, file)
		require.NotContains(t, typedKey(set, file).KeyGlobs, ChangedByVersion8, file)
	}

	payroll := "$$ADD ID=A\n" + testwrap.NACHA(1, 5)
	for _, file := range []string{payroll, payroll[:300], testwrap.Gzip(1, payroll), testwrap.ZIP(1, payroll), testwrap.ZIP(1, invoice, payroll)} {
		require.Subset(t, typedKey(set, file).KeyGlobs, []string{ChangedByVersion7, ChangedByVersion8})
	}

	for from, mark := range map[msgkey.Version][]string{5: nil, 6: {ChangedByVersion7}, 7: {ChangedByVersion8}} {
		replaced := set.At(from).KeyRules().ReplacedBy(set.KeyRules())
		require.Len(t, replaced, 1)
		require.Equal(t, mark, replaced[0].Keys)
	}
}

func TestTheFolderOfAPartDoesNotChangeItsFeed(t *testing.T) {
	t.Parallel()
	keyer := NewKeyer(splittingSet(t, FormatsAll))
	feedOf := func(name string) string {
		headers := map[string]string{topics.HeaderFileName: name, split.HeaderBeside: "true"}
		return keyer.Key(topics.Scope{Tenant: "acme", Flow: "sftp"}, []byte("a;b"), func(name string, back int) ([]byte, bool) {
			value, found := headers[name]
			return []byte(value), found && back == 0
		}).Document.Feed
	}
	require.Equal(t, feedOf("index.csv"), feedOf("march.zip/out/index.csv"))
	require.NotEqual(t, feedOf("index.csv"), feedOf("stock.csv"))
}

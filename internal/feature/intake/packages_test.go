package intake

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/dev/testwrap"
	"dedupledger/internal/keys/decode"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/keys/split"
	"dedupledger/topics"
)

func TestPartsTellTheirSenderAndName(t *testing.T) {
	t.Parallel()
	p := newPlanner(t, rules.Rule{}, emptyLedger{})
	var err error
	p.Rules, err = rules.Preset{Hub: true, Splits: true}.New(nil, true)
	require.NoError(t, err)

	archive := testwrap.NamedZIP(1, "in/index.csv", "a;b", "run.edi", twoInvoices)
	mail := testwrap.Mail(1, "Attached.", archive)
	for _, c := range []struct{ file, header, sender string }{
		{mail, "Subject", "billing@seller.example"},
		{mail, topics.HeaderSender, "given"},
		{mail, "AS2-From", ""},
		{testwrap.AS4(1, archive), "Subject", "AP"},
		{archive, split.HeaderBeside, ""},
	} {
		rec := fileOf("acme:edi")
		rec.Value = []byte(c.file)
		rec.Headers = []kgo.RecordHeader{header(c.header, "given"), header(topics.HeaderFileName, "package")}
		f, err := p.Plan(t.Context(), rec, "intake/0/0")
		require.NoError(t, err)

		var names []string
		for part := range f.Records() {
			sender, _ := topics.Last(part.Headers, topics.HeaderSender)
			require.Equal(t, c.sender, string(sender), c.header)
			beside, _ := topics.Last(part.Headers, split.HeaderBeside)
			names = append(names, strings.TrimSpace(decode.SourceName(p.Input, part.Headers)+" "+string(beside)))
		}
		require.Equal(t, []string{"package", "package", "in%2Findex.csv true"}, names, c.header)
	}
}

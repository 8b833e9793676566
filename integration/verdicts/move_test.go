package verdicts

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/changes"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/rules"
)

// movesToVersion10 has cases whose ledger is filled under key version 9 up to the line "move".
var movesToVersion10 = map[string]string{
	"a compressed transaction": `
		send binlog-change.json @flow=db @key=1 @__debezium.context.runId=a                         -> NEW
		send binlog-change.json @flow=db @key=1 before=1 after=0 @__debezium.context.runId=a        -> NEW
		send binlog-change.json @flow=db @key=1 read=2 @__debezium.context.runId=a                  -> SEEN
		move
		send binlog-change.json @flow=db @key=1 read=3 @__debezium.context.runId=b                  -> SEEN
		send binlog-change.json @flow=db @key=1 before=1 after=0 read=3 @__debezium.context.runId=b -> SEEN
		send binlog-change.json @flow=db @key=1 read=4 @__debezium.context.runId=b                  -> NEW`,
	"a message outside a transaction": `
		send log-message.json @flow=db @key=a                   -> NEW
		send log-message.json @flow=db @key=a time=2000         -> NEW
		move
		send log-message.json @flow=db @key=a time=2000 read=2  -> SEEN
		send log-message.json @flow=db @key=a lsn=50            -> NEW
		send log-message.json @flow=db @key=a lsn=50 time=3000  -> SEEN`,
	"a report": `
		send message.edi type=INVRPT @flow=as2                  -> NEW
		send message.edi type=INVRPT @flow=sftp                 -> NEW
		send peppol.xml type=OrderResponse role=SellerSupplier @flow=as2  -> NEW
		move
		send message.edi type=INVRPT @flow=as2                  -> SEEN
		send message.edi type=INVRPT @flow=sftp                 -> SEEN
		send peppol.xml type=OrderResponse role=SellerSupplier @flow=as2  -> SEEN
		send message.edi type=INVRPT control=2 @flow=as2        -> NEW
		send message.edi type=INVRPT control=2 @flow=sftp       -> SEEN alias`,
	"a full roster": `
		send set.x12 type=834 control=1 head=BGN*00*1*20261102*****RX line=REF*0F*A @flow=as2  -> NEW
		send set.x12 type=834 control=2 head=BGN*00*1*20261102*****RX line=REF*0F*B @flow=as2  -> NEW
		send set.x12 type=834 control=3 head=BGN*00*1*20261102*****RX line=REF*0F*A @flow=as2  -> SEEN
		send set.x12 type=834 control=4 head=BGN*00*1*20261102*****2 line=REF*0F*C @flow=as2   -> NEW
		move
		send set.x12 type=834 control=1 head=BGN*00*1*20261102*****RX line=REF*0F*A @flow=as2  -> SEEN
		send set.x12 type=834 control=2 head=BGN*00*1*20261102*****RX line=REF*0F*B @flow=sftp -> SEEN
		send set.x12 type=834 control=5 head=BGN*00*1*20261102*****RX line=REF*0F*A @flow=as2  -> NEW
		send set.x12 type=834 control=6 head=BGN*00*1*20261102*****2 line=REF*0F*C @flow=as2   -> SEEN`,
	"a batch in raw": `
		send batch.x12 @flow=as2                                -> NEW
		send batch.x12 @flow=whole number=W second=X            -> NEW
		move
		send batch.x12 @flow=as2                                -> SEEN
		send batch.x12 @flow=sftp control=2                     -> SEEN
		send batch.x12 @flow=as2 control=3 total=7              -> DRIFT hash.body/4 +review
		send batch.x12 @flow=as2 control=4 number=C second=D    -> INVALID container.multiple_documents +review
		send batch.x12 @flow=as2 control=5 number=E second=F @dedup-key=7  -> INVALID container.multiple_documents +review
		send invoice.x12 @flow=as2 control=6 number=D           -> NEW
		send batch.x12 @flow=whole number=W second=X            -> SEEN
		send batch.x12 @flow=whole control=2 number=Y second=Z  -> NEW`,
	"a mail": `
		send fetched.eml @flow=sftp @dedup-transfer-id=A             -> NEW
		send fetched.eml @flow=sftp @dedup-transfer-id=B             -> DRIFT drift.equal_file +review
		move
		send fetched.eml @flow=sftp @dedup-transfer-id=A             -> SEEN
		send fetched.eml @flow=sftp id=2 @dedup-transfer-id=C        -> DRIFT drift.equal_file +review
		send fetched.eml @flow=sftp quantity=2 @dedup-transfer-id=D  -> NEW
		send fetched.eml @flow=sftp quantity=2 @dedup-transfer-id=E  -> SEEN`,
}

func written[T any](value T) rules.Setting[T] { return rules.Setting[T]{Value: value, Set: true} }

func TestStoredKeysHoldTheirResendsAfterTheMoveToVersion10(t *testing.T) {
	t.Parallel()
	for title, lines := range movesToVersion10 {
		t.Run(title, func(t *testing.T) {
			set, err := rules.Preset{Hub: true, Splits: true, Channels: []string{"as2", "sftp"}}.New([]rules.Rule{
				{Match: written("*:db"), Extractors: written([]string{msgkey.Debezium})},
				{Match: written("*:whole"), MessageLevel: written("interchange")},
			}, true)
			require.NoError(t, err)
			was := set.At(msgkey.Version9).KeyRules()
			is := set.At(msgkey.Version10).KeyRules()
			now := time.Now()
			history := was.ReplacedBy(is)
			history[0].Until = now.Add(time.Hour)

			before, after, _ := strings.Cut(lines, "move\n")
			r := runOf(t, before+after)
			streams := changes.Topic{}
			all := r.regs
			require.NoError(t, set.Follow(was, now))
			for i, s := range r.sends {
				if i == strings.Count(before, "->") {
					require.NoError(t, set.Follow(is.WithHistory(history), now))
				}
				flow := r.flowOf(i)
				flow.Keyer = rules.NewKeyer(set)
				all[i], err = flow.Choose(t.Context(), postgres, s.record, all[i].Origin)
				require.NoError(t, err)

				r.regs = all[:i]
				streams.Add(s.record, &all[i], r.isRepeat, func(rec *kgo.Record) []byte { return rec.Value })
				r.regs = all[:i+1]
				r.register(i, 1)
			}

			c := verdictCase{sends: r.sends, hub: true}
			require.Equal(t, c.with(c.wanted()), c.with(r.withItems()))
		})
	}
}

func TestTheLedgerNamesTheFlowsWhoseBatchesHavePassedWhole(t *testing.T) {
	t.Parallel()
	r := runOf(t, "send batch.x12 @flow=as2 -> NEW\nsend invoice.x12 @flow=sftp control=2 number=C -> NEW").register(0, 1)
	tenant := r.topic.String()

	scopes, err := postgres.ScopesWithBatches(t.Context(), time.Hour)
	require.NoError(t, err)
	require.Contains(t, scopes, tenant+":as2")
	require.NotContains(t, scopes, tenant+":sftp")

	scopes, err = postgres.ScopesWithBatches(t.Context(), 0)
	require.NoError(t, err)
	require.NotContains(t, scopes, tenant+":as2")
}

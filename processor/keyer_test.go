package processor

import (
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/decode"
	"dedupledger/ledger"
	"dedupledger/topics"
)

func (k headerKey) HasTenant() bool { return false }

func (k headerKey) KeyMessage(s topics.Scope, m *msgkey.Message) ledger.Keyed {
	return k.Key(s, m.Value, m.Header)
}

func byHeader(maxRecord int64) *decode.Evaluator {
	return &decode.Evaluator{Keyer: headerKey{}, MaxRecord: maxRecord}
}

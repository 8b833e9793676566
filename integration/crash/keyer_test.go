package crash

import (
	"dedupledger/internal/core/msgkey"
	"dedupledger/ledger"
	"dedupledger/topics"
)

func (k keyer) HasTenant() bool { return false }

func (k keyer) KeyMessage(s topics.Scope, m *msgkey.Message) ledger.Keyed {
	return k.Key(s, m.Value, m.Header)
}

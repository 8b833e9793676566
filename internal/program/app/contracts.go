package app

import (
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
	"dedupledger/ledger/hot"
	"dedupledger/processor"
)

// Type assertions switch these features on at run time. Without the checks, a changed
// method signature would switch one off without an error.
var (
	_ processor.ScopeLocks     = (*cold.Ledger)(nil)
	_ processor.PositionLister = (*cold.Ledger)(nil)
	_ processor.SyncReader     = (*cold.Ledger)(nil)
	_ processor.AcceptedFinder = (*cold.Ledger)(nil)
	_ processor.BodyDecoder    = avroValues{}
	_ processor.RemovalMarker  = (*cold.Ledger)(nil)
	_ processor.DatedKeyer     = rules.Keyer{}
	_ processor.TopicKeyer     = rules.Keyer{}
	_ processor.ScopedHistory  = rules.Keyer{}
	_ processor.RuleHistory    = rules.Keyer{}
	_ ledger.CacheLookup       = (*ledger.Tiers)(nil)
	_ ledger.CacheLookup       = (*hot.Hot)(nil)
	_ ledger.LiveReader        = (*hot.Hot)(nil)
	_ ledger.AttemptCache      = (*hot.Hot)(nil)
	_ ledger.AttemptReader     = (*hot.Hot)(nil)
)

package rules

import "dedupledger/topics/msgkey"

// extract finds the primary key of m.
func (f *Flow) extract(m *msgkey.Message) (msgkey.Found, msgkey.Code) { return f.chain.Extract(m) }

package rules

import (
	"dedupledger/internal/payload/container"
	"dedupledger/topics/msgkey"
)

// extract finds the primary key of m. If m is a container and the key version opens it,
// m holds its content afterwards.
func (f *Flow) extract(m *msgkey.Message) (msgkey.Found, msgkey.Code) {
	if f.with.Version < container.Since {
		return f.chain.Extract(m)
	}
	return container.Extract(f.chain, f.Extractors, m)
}

// attempts is extract with every extractor, for diagnostics.
func (f *Flow) attempts(m *msgkey.Message) []msgkey.Attempt {
	if f.with.Version < container.Since {
		return f.chain.Attempts(m)
	}
	return container.Attempts(f.chain, m)
}

package container

import (
	"slices"

	"dedupledger/topics/msgkey"
)

// Since is the first key version that opens containers.
const Since = msgkey.Version3

// Extract is chain.Extract for a message that may be a container. names are the chain's
// extractors. It replaces m.Value by the content, so that aliases and hashes see that too.
func Extract(chain msgkey.Chain, names []string, m *msgkey.Message) (msgkey.Found, msgkey.Code) {
	o, is := Open(m.Value)
	if !is {
		return chain.Extract(m)
	}
	original := *m
	if o.Content != nil {
		m.Value, m.Unpacked = o.Content, true
	}
	if o.Code == "" {
		// These two hash the value. They keep the keys that they made before version 3.
		if found, code := chain.Extract(m); found.Extractor != msgkey.SFTP && found.Extractor != msgkey.Content {
			return found, code
		}
		return chain.Extract(&original)
	}
	found, code := chain.Extract(&original)
	reader := slices.IndexFunc(names, readsDocuments)
	switch {
	case reader < 0, code == "" && (!o.Refused || slices.Contains(names[:reader], found.Extractor)):
		return found, code
	case o.Refused, code == msgkey.KeyNotFound, code == msgkey.PayloadGzip, code == msgkey.AS4BadMultipart:
		return msgkey.Found{}, o.Code
	}
	return found, code // a transport header is wrong
}

func readsDocuments(extractor string) bool {
	return extractor == msgkey.Auto || slices.Contains(msgkey.Sniffed(), extractor)
}

package msgkey

import (
	"bufio"
	"io"
)

// form writes what Canonical hashes.
func (m Mode) form(to io.Writer, msg *Message) bool {
	w := bufio.NewWriter(to)
	return m.write(m, w, msg) && w.Flush() == nil
}

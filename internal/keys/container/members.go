package container

import (
	"path"
	"strings"

	"dedupledger/internal/core/msgkey"
)

// appleDouble starts the file ._NAME, in which macOS stores the attributes of NAME.
const appleDouble = "\x00\x05\x16\x07"

// visitMembers adds the files of a ZIP or tar.
func (w *walker) visitMembers(members []Item, depth int) {
	for _, member := range members {
		if w.budget.version < msgkey.Version7 || !hasPrefix(member.Content, appleDouble) {
			w.visit(member, nil, depth)
		}
	}
}

// isSystemFile recognizes what macOS and Windows add to a folder.
func (w *walker) isSystemFile(name string) bool {
	name = "/" + strings.ReplaceAll(name, `\`, "/")
	if strings.Contains(name, "/__MACOSX/") || strings.HasSuffix(name, "/.DS_Store") {
		return true
	}
	return w.budget.version >= msgkey.Version7 && strings.EqualFold(path.Base(name), "Thumbs.db")
}

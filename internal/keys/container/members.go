package container

import (
	"path"
	"strings"

	"dedupledger/internal/core/msgkey"
)

// appleDouble starts the file ._NAME, in which macOS stores the attributes of NAME.
const appleDouble = "\x00\x05\x16\x07"

// visitMembers adds the files of a ZIP or tar.
func (w *walker) visitMembers(files *archiveFiles, depth int) msgkey.Code {
	var members []archived
	for _, entry := range files.all {
		if entry.target == "" {
			members = append(members, entry)
			continue
		}
		copies, code := w.followSymlink(files, entry)
		if code != "" {
			return code
		}
		members = append(members, copies...)
	}

	for _, member := range members {
		isAttributes := w.budget.version >= msgkey.Version7 && hasPrefix(member.content, appleDouble)
		if len(member.content) > 0 && !isAttributes && !w.isSystemFile(member.name) {
			w.visit(Item{Name: member.name, Content: member.content, Packed: true}, nil, depth)
		}
	}
	return ""
}

// isSystemFile recognizes what macOS and Windows add to a folder.
func (w *walker) isSystemFile(name string) bool {
	name = "/" + strings.ReplaceAll(name, `\`, "/")
	if strings.Contains(name, "/__MACOSX/") || strings.HasSuffix(name, "/.DS_Store") {
		return true
	}
	return w.budget.version >= msgkey.Version7 && strings.EqualFold(path.Base(name), "Thumbs.db")
}

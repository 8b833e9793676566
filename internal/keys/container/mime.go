package container

import (
	"encoding/json"
	"slices"
	"strings"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/split"
)

// openMIME opens a mail, or a package of AS2 or AS4.
func (w *walker) openMIME(it Item, header split.Lookup, depth int) msgkey.Code {
	m := msgkey.Message{Value: it.Content, Header: header}
	parts, code := m.Parts(w.filesLeft)
	if code == msgkey.MIMEBroken && it.Kind == MailText { // it quotes another mail's header
		return notThisWrapper
	}
	if code != "" {
		return code
	}

	w.opened(MIME, len(it.Content), len(parts))
	isAS4 := slices.ContainsFunc(parts, func(p msgkey.Part) bool { return isSOAP(p.Content) })
	first := len(w.Items)
	hasBody := false
	for _, part := range parts {
		inner := Item{Name: fileNameOf(part), Content: part.Content}
		followsText := len(w.Items) > first && w.Items[first].Kind == MailText
		if !isAS4 && isMailText(part, followsText) {
			inner.Kind = MailText
			inner.inline = isInlineFile(part, hasBody)
		}
		hasBody = hasBody || inner.isProse() && hasMediaType(part, "text/plain") || hasMediaType(part, "multipart/alternative")
		if w.budget.version >= msgkey.Version7 && w.isSystemFile(inner.Name) {
			continue
		}
		w.visit(inner, part.Header, depth)
	}
	return ""
}

// isMailText recognizes the text of a mail, and the images in it, such as a logo. The key of an
// unknown file leaves them out.
func isMailText(part msgkey.Part, followsText bool) bool {
	field := func(name string) string {
		value, _ := part.Header(name, 0)
		return strings.ToLower(strings.TrimSpace(string(value)))
	}
	contentType := field(msgkey.HeaderContentType)
	disposition := field("content-disposition")

	switch {
	case strings.HasPrefix(contentType, "text/rfc822-headers"), strings.HasPrefix(contentType, "message/global-headers"):
		return true // a bounce or receipt quotes them; as a file they would be a cut-off mail
	case strings.HasPrefix(disposition, "attachment"):
		return false
	case strings.HasPrefix(contentType, "image/"):
		return followsText && field("content-id") != ""
	case strings.Contains(disposition, "filename"), strings.Contains(contentType, "name"):
		return false
	case strings.HasPrefix(contentType, "text/plain"):
		return msgkey.Sniff(part.Content) != msgkey.FormatXML && !json.Valid(part.Content)
	}
	return strings.HasPrefix(contentType, "text/html")
}

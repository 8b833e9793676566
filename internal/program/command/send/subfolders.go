package send

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"

	"dedupledger/topics"
)

var placeholder = regexp.MustCompile(`\{[1-9]\}`)

// expand puts a file's folders in place of {1} to {9}, and reports whether the file has them all.
func expand(template, name string) (text string, complete bool) {
	parts := strings.Split(name, "/")
	folders := parts[:len(parts)-1]
	complete = true
	text = placeholder.ReplaceAllStringFunc(template, func(mark string) string {
		if i := int(mark[1] - '1'); i < len(folders) {
			return folders[i]
		}
		complete = false
		return mark
	})
	return text, complete
}

// ScopeOf returns the scope that a template gives a file. An empty template gives none.
func ScopeOf(template, name string) (topics.Scope, error) {
	text, _ := expand(template, name) // no scope has a brace
	scope, err := topics.ParseScope(text)
	if err != nil && text != "" {
		return scope, fmt.Errorf("--scope gives %q: %w", text, topics.ErrScope)
	}
	return scope, nil
}

// CheckSender refuses a mistyped placeholder, which would give all partners one name.
func CheckSender(template string) error {
	if strings.ContainsAny(placeholder.ReplaceAllString(template, ""), "{}") {
		return fmt.Errorf("--sender %q: write a name, or {1} to {9} for a file's subfolders", template)
	}
	return nil
}

// senderOf returns "" for a file outside the subfolders that name the senders. It is still sent,
// because no key depends on its sender.
func (o *Options) senderOf(path string) string {
	if !placeholder.MatchString(o.Sender) {
		return o.Sender
	}
	for _, folder := range o.Folders {
		name, err := filepath.Rel(folder, path)
		if err != nil || !filepath.IsLocal(name) {
			continue
		}
		if sender, complete := expand(o.Sender, name); complete {
			return sender
		}
	}
	return ""
}

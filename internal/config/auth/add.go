package auth

import (
	"bytes"
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"syscall"

	"go.yaml.in/yaml/v3"
)

// Add puts an entry, written as "- {…}", at the end of a tokens file, which it creates if
// necessary. It changes nothing unless the server would accept the result. The file is written
// in place, so it keeps its owner, and a container that mounts it sees the change. If deliver
// fails, nobody has the token, and the entry is removed again.
func Add(name, entry string, deliver func() error) (err error) {
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX); err != nil {
		return err
	}
	old, err := io.ReadAll(io.LimitReader(f, maxFile))
	if err != nil {
		return err
	}
	text := withEntry(old, strings.TrimSpace(entry))
	if max(len(old), len(text)) >= maxFile {
		return errors.New("the file would be larger than the server reads")
	}
	if _, err := parse(name, text); err != nil {
		return err
	}
	if err = overwrite(f, text); err == nil {
		err = deliver()
	}
	if err != nil {
		return errors.Join(err, overwrite(f, old))
	}
	return nil
}

func overwrite(f *os.File, text []byte) error {
	_, err := f.WriteAt(text, 0)
	return errors.Join(err, f.Truncate(int64(len(text))), f.Sync())
}

// withEntry appends a line, which keeps the file's layout. Only a list that cannot be continued
// that way, such as [{…}], is written anew.
func withEntry(old []byte, entry string) []byte {
	var document, added yaml.Node
	var list *yaml.Node
	lines := "tokens:\n  " + entry + "\n"
	if yaml.Unmarshal(old, &document) == nil && len(document.Content) == 1 && len(document.Content[0].Content) == 2 {
		list, lines = document.Content[0].Content[1], "  "+entry+"\n"
		if list.Kind == yaml.SequenceNode {
			lines = strings.Repeat(" ", list.Column-1) + entry + "\n"
		}
	}
	if len(old) > 0 && !bytes.HasSuffix(old, []byte("\n")) {
		lines = "\n" + lines
	}
	if bytes.Contains(old, []byte("\r\n")) {
		lines = strings.ReplaceAll(lines, "\n", "\r\n")
	}
	text := slices.Concat(old, []byte(lines))
	if list == nil || list.Kind != yaml.SequenceNode || yaml.Unmarshal([]byte(entry), &added) != nil {
		return text
	}
	if set, err := parse("", text); err == nil && len(set.entries) > len(list.Content) {
		return text
	}
	if _, err := parse("", old); err != nil && len(list.Content) > 0 {
		return old // so that the caller reports its mistakes with their line numbers
	}
	list.Style, list.Content = 0, append(list.Content, added.Content[0].Content...)
	text, _ = yaml.Marshal(&document) // it was just parsed
	return text
}

package migrations

import (
	"embed"
	"fmt"
	"io/fs"
	"path"
	"strconv"
	"strings"
)

//go:embed sql/*.sql current/*/*.sql
var files embed.FS

// after runs at the end of every Up, even without a pending migration: there may be
// new roles to grant to, or month partitions to create.
//
//go:embed after.sql
var after string

// Version is the newest migration: the schema this program works with.
// Every start calls it often, so it only counts the files; sources checks their numbers.
func Version() int64 {
	entries, _ := files.ReadDir("sql") // it is embedded
	return int64(len(entries))
}

// Source is one migration as it is embedded.
type Source struct {
	Version int64
	Name    string // file name
	SQL     string
}

// sources returns the migrations in version order.
func sources() ([]Source, error) {
	entries, err := fs.ReadDir(files, "sql")
	if err != nil {
		return nil, fmt.Errorf("reading the embedded migrations: %w", err)
	}
	all := make([]Source, 0, len(entries))
	for _, e := range entries {
		number, _, _ := strings.Cut(e.Name(), "_")
		version, err := strconv.ParseInt(number, 10, 64)
		if err != nil {
			return nil, fmt.Errorf("migration %s has no number: %w", e.Name(), err)
		}
		if want := int64(len(all) + 1); version != want {
			return nil, fmt.Errorf("migration %s must have the number %d", e.Name(), want)
		}
		text, err := fs.ReadFile(files, path.Join("sql", e.Name()))
		if err != nil {
			return nil, fmt.Errorf("reading migration %s: %w", e.Name(), err)
		}
		all = append(all, Source{Version: version, Name: e.Name(), SQL: string(text)})
	}
	return all, nil
}

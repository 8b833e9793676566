package migrations

import (
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"
)

// dropUndefinedSQL drops the ledger's functions that this transaction has not written: those
// without a file, and the earlier signatures of those with one.
const dropUndefinedSQL = `do $$
declare
    v_function regprocedure;
begin
    for v_function in
        select p.oid from pg_proc p, dedup_meta m
        where p.pronamespace = 'public'::regnamespace and p.proname = any(m.functions)
          and (p.proname <> all(%s) or p.xmin <> pg_current_xact_id()::xid)
    loop
        execute 'drop function ' || v_function;
    end loop;
end
$$;`

const recordFunctionsSQL = "update dedup_meta set schema_version = %d, functions = %s, app_functions = %s;"

// ownerOnly is the comment of a function that after.sql grants to no role.
const ownerOnly = "-- Only the owner may call it.\n"

// function is one file of current/.
type function struct {
	name, source string
}

// functions returns the files of current/.
func functions() []function {
	paths, _ := fs.Glob(files, "current/*/*.sql") // the pattern is valid
	all := make([]function, len(paths))
	for i, file := range paths {
		text, _ := fs.ReadFile(files, file) // it is embedded
		all[i] = function{name: strings.TrimSuffix(path.Base(file), ".sql"), source: string(text)}
	}
	return all
}

// AppFunctions returns the names of the functions that a process must be allowed to call.
func AppFunctions() []string { return slices.Clone(appFunctions()) }

//nolint:gochecknoglobals // a constant, for which all files must be read
var appFunctions = sync.OnceValue(func() []string {
	var names []string
	for _, f := range functions() {
		if !strings.Contains(f.source, ownerOnly) {
			names = append(names, f.name)
		}
	}
	return names
})

// functionStatements returns the statements that replace the ledger's functions by those of current/.
func functionStatements() []Statement {
	// Unchecked bodies take no table locks, and may call a function of a later file.
	all := []Statement{{SQL: "set local check_function_bodies = off;"}}
	var names []string
	for _, f := range functions() {
		all = append(all, Statement{SQL: strings.TrimSpace(f.source)})
		names = append(names, f.name)
	}

	drop := Statement{
		SQL:   fmt.Sprintf(dropUndefinedSQL, arrayOf(names)),
		Scans: []Table{"dedup_meta"},
	}
	record := Statement{
		SQL:   fmt.Sprintf(recordFunctionsSQL, Version(), arrayOf(names), arrayOf(AppFunctions())),
		Locks: []Lock{{Table: "dedup_meta", Mode: "ROW EXCLUSIVE"}},
		Scans: []Table{"dedup_meta"},
	}
	return append(all, drop, record)
}

// arrayOf returns names as a SQL literal.
func arrayOf(names []string) string {
	return "'{" + strings.Join(names, ", ") + "}'"
}

// Package schema checks that migrations/schema.sql shows the tables of a migrated database, and
// rewrites it for `make generate`. It has only tests.
package schema

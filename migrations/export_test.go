package migrations

// Exported for tests.
var (
	Statements = statements
	Sources    = sources
)

// AfterStatement returns after.sql as a statement.
func AfterStatement() (Statement, error) {
	s, _, err := annotated(after)
	return s, err
}

// Package places reads the one record that a person names by topic, partition and
// offset, and says why there is none. It reads committed records of the filter's own
// topics, in no group, and keeps nothing.
package records

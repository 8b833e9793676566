// Package repocheck tests the repository itself: import rules, and that the
// links, paths, flags and names in the documentation exist. It has only tests,
// and is separate because they span all other packages.
package repocheck

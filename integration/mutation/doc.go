// Command mutation applies each mutant in table.go and requires that the test named
// there fails with the expected message.
//
// A mutant replaces a few lines of one file through go's -overlay, in the test and
// in the program that the test builds. The checkout is not changed.
//
//	go run ./integration/mutation [-run REGEXP] [-jobs N] [-timeout 10m]
//
// It exits with 1 if a mutant was not caught.
package main

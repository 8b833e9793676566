// Package verdicts holds every copy of the verdict rule to one table of cases; see README.md.
package verdicts

// Package importer implements `dedup import`: it registers keys that other systems have
// accepted, from CSV or JSON.
//
// Invalid lines are reported and skipped. Memory use is constant, except that a dry run
// keeps a digest of each key to detect repeats within the file.
package importer

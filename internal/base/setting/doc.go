// Package setting parses single configuration values (durations, sizes, rates and secrets)
// and reports problems with their location.
//
// It is independent of keys and file formats. Packages config and rules share it so that
// all configuration errors have one format.
package setting

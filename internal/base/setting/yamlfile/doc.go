// Package yamlfile parses the YAML of the configuration and token files.
//
// It works on YAML nodes instead of decoding into structs, to keep line numbers, detect
// duplicate keys and report all problems together.
package yamlfile

// Package config loads the configuration from a YAML file and from environment variables,
// which override it. keys.go defines every setting.
//
// Validation runs before any connection is made and reports all problems together, each
// with its line or variable. Unknown keys are errors.
//
// This folder is also the layer that turns settings into clients, logins and active rules. It
// imports keys, the core and base. Read config.go first.
package config

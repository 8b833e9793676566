// Package explain words what the rules say of a flow and make of a message, in one
// form for `dedup config flow`, `dedup key` and the API.
package explain

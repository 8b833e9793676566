// Package explain describes a flow's settings, a message's key, and the reasons for a record's
// verdict. The CLI and the API share it.
package explain

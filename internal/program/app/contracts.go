package app

import "dedupledger/internal/keys/decode"

// A type assertion switches this on at run time. Without the check, a changed
// method signature would switch it off without an error.
var _ decode.BodyDecoder = avroValues{}

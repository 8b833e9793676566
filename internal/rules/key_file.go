package rules

import "crypto/sha256"

// unnumberedType is the type of a file whose declaration names no number. It only says what equal content means.
type unnumberedType struct {
	name  string
	class string            // state or once
	sum   [sha256.Size]byte // of the content without the ignored paths; zero if the type ignores none
}

package container

import (
	"slices"

	"dedupledger/internal/keys/xmlspan"
)

// IsPDF reports whether a file starts like a PDF.
func IsPDF(file []byte) bool { return hasPrefix(withoutLead(file), "%PDF-") }

// imageStarts are those of PNG, JPEG, GIF and TIFF.
var imageStarts = []string{"\x89PNG", "\xFF\xD8\xFF", "GIF87a", "GIF89a", "II*\x00", "MM\x00*"}

// IsImage reports whether a file starts like an image.
func IsImage(file []byte) bool {
	hasAt := func(at int, mark string) bool { return len(file) > at && hasPrefix(file[at:], mark) }
	isWebP := hasAt(0, "RIFF") && hasAt(8, "WEBP")
	isBMP := hasAt(0, "BM") && hasAt(6, "\x00\x00\x00\x00")
	root, _ := xmlspan.Root(file)
	return root.Is("svg") || isWebP || isBMP || slices.ContainsFunc(imageStarts, func(start string) bool { return hasAt(0, start) })
}

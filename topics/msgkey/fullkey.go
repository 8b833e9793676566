package msgkey

// FullExplicit is Explicit before Shorten.
func (v Version) FullExplicit(value []byte) (string, Code) { return v.explicit(value) }

// Shape returns a regular expression for what follows "scheme:" in the full keys of the
// scheme's extractor, or "" if there is none.
func Shape(scheme string) string {
	if x, known := byScheme[scheme]; known {
		return x.shape.String()
	}
	return ""
}

package container

// IsDocument reports whether a value has one of the formats of package msgkey, even if it is damaged.
func IsDocument(value []byte) bool {
	is, _ := ReadDocument(value)
	return is
}

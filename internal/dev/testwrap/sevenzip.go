package testwrap

import "encoding/base64"

// SevenZip returns an archive in which 7-Zip has packed a text of two lines.
func SevenZip() string {
	const text = "N3q8ryccAARBo1iSEQAAAAAAAABSAAAAAAAAAN3D7RkBAAxpdGVtO3F0eQoxOzIKAAEEBgABCREABwsBAAEhIQEA" +
		"DA0ACAoBTs7sewAABQEZDAAAAAAAAAAAAAAAABENAGEALgBjAHMAdgAAABQKAQDiPpMrR5vdARUGAQAggKSBAAA="
	file, _ := base64.StdEncoding.DecodeString(text) // it is valid
	return string(file)
}

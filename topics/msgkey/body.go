package msgkey

import "bufio"

// bodyForm writes the business content of a payload.
func bodyForm(w *bufio.Writer, m *Message, p payload) bool {
	switch p.format {
	case FormatXML:
		return xmlForm(w, m, p)
	case FormatEDIFACT, FormatX12:
		return ediForm(w, m, p)
	default:
		return jsonForm(w, m, p)
	}
}

package msgkey

// format receives the elements that its steps lead to.
type format interface {
	take(w *walker, at place, ended bool) Code
	finish() Code // called at the end of a well-formed document
}

// read passes the document to f. found is false where the root element, or
// what an envelope holds, is of another format.
func (w *walker) read(f format) (code Code, found bool) {
	for code == "" {
		at, ended, c := w.next()
		switch {
		case c != "":
			code = c
		case at == nowhere:
			return f.finish(), true
		default:
			code = f.take(w, at, ended)
		}
	}
	// A DOCTYPE precedes the root element and has its name.
	if code == XMLDTDForbidden && (string(w.doctype) == "cXML") != w.external {
		code = w.unknown
	}
	return code, code != w.unknown
}

package try

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"dedupledger/internal/base/visible"
	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/core/review"
	"dedupledger/internal/keys/diff"
	"dedupledger/internal/keys/doctype"
	"dedupledger/internal/program/command/files"
	"dedupledger/ledger"
)

const (
	unknownType       = "unknown"
	maxSuggestedTypes = 20
	shownOfType       = 5 // files
)

// TypeSuggestion is a declaration for the unknown XML or JSON files that have one root.
type TypeSuggestion struct {
	Files       int          `json:"files"`
	Example     files.Source `json:"example"`
	Declaration string       `json:"declaration"` // an item of document_types

	root    string
	outline *doctype.Outline
}

// typeSurvey collects what a run shows about document types.
type typeSurvey struct {
	catalog     *doctype.Catalog // nil without the preset
	matched     map[string]bool
	incomplete  map[string][]*Document // by the start of their warning
	suggestions []*TypeSuggestion
}

// nameType fills in the type of a judged document.
func (t *fileTrial) nameType(d *Document, value []byte) {
	s := &t.types
	if d.Type = typeInKey(d.Key); d.Type != "" || s.catalog == nil {
		s.matched[d.Type] = true
		return
	}

	typed, content := t.Flow.Recognize(value)
	if typed == nil {
		if d.Verdict != ledger.Invalid.String() || isUnknown(d.Reason) {
			d.Type = unknownType
			s.group(d, doctype.OutlineOf(content))
		}
		return
	}

	d.Type = typed.Type.Name
	s.matched[d.Type] = true
	switch {
	case typed.Several && d.Reason == string(msgkey.DocumentMultipleDocuments):
	case typed.Several:
		s.noteIncomplete(d, "several numbers")
	case typed.Lacks != "":
		s.noteIncomplete(d, "no "+typed.Lacks)
	}
}

// typeInKey returns the type or format that a key names, which spares most files a second reading.
func typeInKey(key string) string {
	if a, ok := docalias.Parse(key); ok && !docalias.IsBatch(key) && !strings.Contains(key, "~") {
		name, _, _ := strings.Cut(a.Type, ":")
		return visible.Text(review.Decoded(name))
	}

	switch scheme, _, _ := strings.Cut(key, ":"); scheme {
	case "file", ledger.Unkeyed, msgkey.SBDH, msgkey.AS4:
		return ""
	case "inv":
		return "ubl or cii"
	case docalias.Scheme: // a shortened key may lack the end of its type
		if a, _ := docalias.Parse(key); a.Recipient == docalias.NoRecipient {
			return ""
		}
		return "edi"
	default:
		return scheme
	}
}

func (s *typeSurvey) noteIncomplete(d *Document, finding string) {
	text := "the type " + d.Type + " finds " + finding
	s.incomplete[text] = append(s.incomplete[text], d)
	d.Type = unknownType
}

func (s *typeSurvey) group(d *Document, outline *doctype.Outline) {
	if outline == nil {
		return
	}

	root := outline.Root()
	if at := slices.IndexFunc(s.suggestions, func(g *TypeSuggestion) bool { return g.root == root }); at >= 0 {
		s.suggestions[at].Files++
		s.suggestions[at].outline.Add(outline)
	} else if root != "" && len(s.suggestions) < maxSuggestedTypes {
		s.suggestions = append(s.suggestions, &TypeSuggestion{Files: 1, Example: d.Source, root: root, outline: outline})
	}
}

// finish adds the suggestions and warnings to a report whose changed documents have been compared.
func (s *typeSurvey) finish(r *FileReport) {
	if s.catalog == nil {
		return
	}

	// A type with one member would take the files of a later one that has two.
	slices.SortStableFunc(s.suggestions, func(a, b *TypeSuggestion) int {
		return cmp.Or(strings.Count(b.root, ", ")-strings.Count(a.root, ", "), b.Files-a.Files)
	})
	taken := map[string]bool{}
	for _, g := range s.suggestions {
		name := g.outline.Name()
		for n := 2; taken[name] || s.catalog.Named(name) != nil; n++ {
			name = fmt.Sprint(g.outline.Name(), "-", n)
		}
		taken[name] = true
		g.Declaration = g.outline.Suggest(name)
	}

	r.Suggestions = s.suggestions
	r.hasTypes = slices.ContainsFunc(r.Documents, func(d *Document) bool { return d.Type == unknownType || s.catalog.Named(d.Type) != nil })
	for _, text := range slices.Sorted(maps.Keys(s.incomplete)) {
		of := s.incomplete[text]
		r.warn("%s in %s, such as %s; such a file counts as unknown, so check the type's paths", text, files.Counted(len(of), "file"), of[0].Source)
	}
	r.warnOfRepeatedNumbers()
}

func (r *FileReport) warn(format string, args ...any) {
	r.Warnings = append(r.Warnings, fmt.Sprintf(format, args...))
}

func (t *fileTrial) warnOfUnusedTypes() {
	for _, d := range t.Keyer.DeclaredTypes() {
		name := d.Value("name")
		if t.types.catalog == nil || t.types.catalog.Named(name) == nil {
			t.report.warn("%s: the type %s does not apply to the flow %s; name another with --scope", d.At, name, t.Scope)
		} else if !t.types.matched[name] {
			t.report.warn("%s: the type %s matches no file; check its root, namespace, members or starts_with", d.At, name)
		}
	}
}

func (r *FileReport) warnOfRepeatedNumbers() {
	warned := map[string]bool{}
	for _, d := range r.Documents {
		if d.differsWidely && !warned[d.Type] {
			warned[d.Type] = true
			r.warn("the type %s gives the number %s to files that differ widely, such as %s and %s; "+
				"check its number and issuer, or choose the class once", d.Type, files.Quote(d.Number), d.Original, d.Source)
		}
	}
}

// looksUnrelated reports whether a compared document of a type looks like another document under the same number.
func (d *Document) looksUnrelated(types *doctype.Catalog, opened *diff.Document) bool {
	const few, many, share = 3, 20, 5 // changed fields, or a fifth of all
	if types == nil || types.Named(d.Type) == nil || d.ChangeCount < few {
		return false
	}
	if d.Reason == ledger.ReasonCorrection || d.Reason == ledger.ReasonSameBody {
		return false
	}

	text, _ := opened.Text()
	outline := doctype.OutlineOf([]byte(text))
	return d.ChangeCount >= many || outline != nil && d.ChangeCount*share >= outline.Values
}

// printTypes prints nothing if all files are of formats that need no declaration.
func (r *FileReport) printTypes(w io.Writer) {
	if !r.hasTypes {
		return
	}

	byType := map[string][]*Document{}
	for _, d := range r.Documents {
		if d.Type != "" {
			byType[d.Type] = append(byType[d.Type], d)
		}
	}
	section(w, "Types", slices.Sorted(maps.Keys(byType)), func(name string) {
		of := byType[name]
		var names []string
		for _, d := range of[:min(len(of), shownOfType)] {
			names = append(names, d.String())
		}
		if more := len(of) - shownOfType; more > 0 {
			names = append(names, fmt.Sprintf("and %d more (-o csv lists all)", more))
		}
		fmt.Fprintf(w, "  %s: %s\n", name, strings.Join(names, ", "))
	})

	const title = "# To start from, for a file that --config names. The paths are guesses; see docs/engineer/declare-a-document-type.md.\npreset: hub\ndocument_types:"
	section(w, title, r.Suggestions, func(g *TypeSuggestion) {
		fmt.Fprintf(w, "  # %s, such as %s\n", files.Counted(g.Files, "file"), g.Example)
		for line := range strings.Lines(g.Declaration) {
			fmt.Fprint(w, "  ", line)
		}
	})
}

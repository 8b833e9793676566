package split

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// Headers that the split stage adds. They do not start with dedup-, so every output, release,
// replay and redrive keeps them as it keeps the producer's.
const (
	HeaderOrigin  = "split-origin"  // every record of the split stage: the file's address, such as intake.raw-ingest.edi/0/17
	HeaderSHA256  = "split-sha256"  // parts: SHA-256 of the whole file
	HeaderPart    = "split-part"    // parts: the number of the part, as in "3 of 50"
	HeaderRepeat  = "split-repeat"  // parts whose references an earlier message of their interchange has too: the number of those messages
	HeaderParent  = "split-parent"  // parts of a refused part that was redriven: the number of that part
	HeaderBeside  = "split-beside"  // parts that are no document, such as an index or a logo, and came beside the documents of their package: true. dedup-file-name then has the part's own name, after its folder in the package
	HeaderRefused = "split-refused" // files and parts that the stage refuses: the reason code with which the filter makes the record INVALID
	HeaderCopy    = "split-copy"    // the short record for a file that the raw topic refused: that file's address in dead-letter
)

// IsHeader reports whether name is one of the stage's headers, ignoring case.
func IsHeader(name string) bool {
	for _, ours := range [...]string{HeaderOrigin, HeaderSHA256, HeaderPart, HeaderRepeat, HeaderParent, HeaderBeside, HeaderRefused, HeaderCopy} {
		if strings.EqualFold(name, ours) {
			return true
		}
	}
	return false
}

// Lookup finds a record's header, as msgkey.Message.Header does.
type Lookup = func(name string, back int) ([]byte, bool)

// Source is the file that a part was cut from.
type Source struct {
	Origin, SHA256 string
	Part, Parts    int // the first part is 1
}

// Position is the value of HeaderPart.
func Position(part, parts int) string { return strconv.Itoa(part) + " of " + strconv.Itoa(parts) }

// PositionOf returns zeros unless the record is a part.
func PositionOf(header Lookup) (part, parts int) {
	text, found := header(HeaderPart, 0)
	if !found {
		return 0, 0
	}
	first, second, _ := strings.Cut(string(text), " of ")
	part, _ = strconv.Atoi(first)
	parts, _ = strconv.Atoi(second)
	if part < 1 || part > parts || parts > MaxParts {
		return 0, 0
	}
	return part, parts
}

// IsBeside reports whether a record has HeaderBeside. header may be nil.
func IsBeside(header Lookup) bool {
	if header == nil {
		return false
	}
	_, found := header(HeaderBeside, 0)
	return found
}

// Number reads HeaderRepeat or HeaderParent. It returns 0 if the record has no valid one.
func Number(header Lookup, name string) int {
	if text, found := header(name, 0); found {
		n, _ := strconv.ParseUint(string(text), 10, 31)
		return int(n)
	}
	return 0
}

var (
	address = regexp.MustCompile(`^[\w.-]{1,249}/\d{1,10}/\d{1,19}$`)
	digest  = regexp.MustCompile(`^[0-9a-f]{64}$`)
)

// SourceOf reads the headers of a part. It returns nil for any other record.
func SourceOf(header Lookup) *Source {
	part, parts := PositionOf(header)
	origin, _ := header(HeaderOrigin, 0)
	sum, _ := header(HeaderSHA256, 0)
	if part == 0 || !address.Match(origin) || !digest.Match(sum) {
		return nil
	}
	return &Source{string(origin), string(sum), part, parts}
}

func (s *Source) String() string {
	return fmt.Sprintf("part %s of the file %s, whose SHA-256 is %s", Position(s.Part, s.Parts), s.Origin, s.SHA256)
}

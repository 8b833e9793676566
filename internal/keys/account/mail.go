package account

import (
	"html"
	"regexp"
	"slices"
	"strings"
)

var (
	markup  = regexp.MustCompile(`<[^<>]*>`)
	dayOnly = regexp.MustCompile(`^(\d{4}-\d\d-\d\d|\d\d-\d\d-\d{4})$`)

	// invisible drops the high bytes of UTF-16, soft hyphens, zero-width spaces and the marks of a quotation.
	invisible = strings.NewReplacer("\x00", "", "\u00AD", "", "\u200B", "", "\n>", "\n")
)

// InMail returns the distinct accounts in a mail's plain text or HTML, sorted and without separators.
func InMail(text string) []string {
	if !strings.ContainsAny(text, "0123456789") {
		return nil
	}

	readings := []string{text}
	if strings.Contains(text, "<") { // a tag may end a word, or stand inside one
		pieces := markup.Split(text, -1)
		readings = []string{strings.Join(pieces, " "), strings.Join(pieces, ""), text}
	}

	var all []string
	for _, reading := range readings {
		all = append(all, typedIBANs(oneLine(reading))...)
	}

	const maxCompared = 100 // keeps the work linear
	ibans := strings.Join(all[:min(len(all), maxCompared)], " ")
	for _, number := range labelledNumbers(oneLine(readings[0])) {
		if !strings.Contains(ibans, number) { // "account DE89 3704…" has both
			all = append(all, number)
		}
	}

	slices.Sort(all)
	return slices.Compact(all)
}

// oneLine makes one blank of all white space, also of a no-break space in a code page.
func oneLine(text string) string {
	text = strings.ToValidUTF8(html.UnescapeString(text), " ")
	return strings.Join(strings.Fields(invisible.Replace(text)), " ")
}

// labelledNumbers is Labelled without dates, as in "pay to our account by 2026-12-20". The pattern is
// slow, so it reads only what stands before a long number.
func labelledNumbers(text string) (all []string) {
	const shortest, longestLabel = 6, 48
	for at := 0; at < len(text); at++ {
		if !isDigit(text[at]) {
			continue
		}

		end := len(text) - len(strings.TrimLeft(text[at:], "0123456789 -"))
		if end-at >= shortest {
			for _, number := range Labelled(text[max(at-longestLabel, 0):end]) {
				if !dayOnly.MatchString(number) {
					all = append(all, Compact(number))
				}
			}
		}
		at = end
	}
	return all
}

// Compact undoes the ways to write the accounts in a text, which may be binary.
func Compact[T string | []byte](text T) string {
	var compact strings.Builder
	compact.Grow(len(text))
	for i := range len(text) {
		switch c := text[i]; {
		case isLetter(c):
			compact.WriteByte(c &^ 0x20)
		case c != ' ' && c != '-':
			compact.WriteByte(c)
		}
	}
	return compact.String()
}

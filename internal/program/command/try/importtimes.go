package try

import (
	"fmt"
	"time"

	"dedupledger/internal/program/command/files"
	"dedupledger/ledger"
)

const (
	// firstRealYear separates old files from those that have lost their time. ZIP tools give such a
	// file the year 1980, and others 1970 or 1985.
	firstRealYear = 1990
	// copyingOne is how long a slow copy takes for each file.
	copyingOne = 2 * time.Second
	// maxDoubtsShown bounds the pairs of files that an import warns of. All are counted.
	maxDoubtsShown = 10
)

func (m *fileImport) timeOf(file int) time.Time { return time.UnixMicro(m.Listing.Times[file]).UTC() }

// countExpired also counts the documents that only seem expired, because their files have no real time.
func (m *fileImport) countExpired(p *piece) {
	r := m.report
	r.Expired++
	at := m.timeOf(p.file)
	if at.Year() < firstRealYear {
		r.undated++
	}
	if r.oldest == "" {
		r.oldest = files.Quote(p.File) + " is dated " + at.Format(time.DateOnly)
	}
}

// checkOrder warns if a changed document and its earlier copy have times that a copy of the folder
// could have given them. Their order then says nothing about which version the receiver has.
func (m *fileImport) checkOrder(p *piece, reg *ledger.Registration) {
	earlier, found := m.known.lastFile(reg.Keys[0])
	if !found || earlier == p.file {
		return
	}
	apart := m.timeOf(p.file).Sub(m.timeOf(earlier))
	if apart >= time.Duration(p.file-earlier)*copyingOne {
		return
	}

	m.doubts++
	if m.doubts <= maxDoubtsShown {
		m.report.Warnings = append(m.report.Warnings, fmt.Sprintf("%s is taken as later than %s, which has another version of its document, but they are only %s apart",
			p.Source, files.Quote(m.Listing.Paths[earlier]), apart.Round(time.Millisecond)))
	}
}

func (m *fileImport) sumUpDoubts() {
	if m.doubts > 0 {
		m.report.Warnings = append(m.report.Warnings, fmt.Sprintf("%s may be in the wrong order; if the files were copied without their times, see docs/operator/import-history.md#file-times",
			files.Counted(m.doubts, "version")))
	}
}

package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// runImport compares `dedup import --documents` with the filter on the same invoices.
func (s *stage) runImport(ctx context.Context) error {
	const leastRatio, mostRSS = 0.5, 256
	s.flows = s.flows[:1] // an import has one scope
	filter, err1 := s.measureBatches(ctx, s.id+"-f", s.o.imports, "DEDUP_PRESET=hub")
	f, err2 := s.measureImport(ctx, s.id+"-i")
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	fmt.Fprintf(os.Stdout, "filter %.0f documents/s, import %.0f documents/s  %.2f  peak RSS %.0f MB\n", filter.PerSecond, f.PerSecond, f.PerSecond/filter.PerSecond, f.Peak)
	if f.PerSecond < leastRatio*filter.PerSecond || f.Peak > mostRSS {
		return fmt.Errorf("the import must reach %.1f of the filter's rate within %d MB", leastRatio, mostRSS)
	}
	return nil
}

// measureImport spreads the files over the window, because each month adds to a lookup.
func (s *stage) measureImport(ctx context.Context, name string) (f figures, err error) {
	h, err := s.Install(ctx, s.plainHub(name, name, partitions, "raw-ingest."+name))
	if err != nil {
		return f, err
	}
	defer h.Remove(ctx)
	folder, err := os.MkdirTemp(s.Dir, "")
	for n := int64(0); n < s.o.messages && err == nil; n += s.o.imports {
		path, at := filepath.Join(folder, fmt.Sprint(n, ".x12")), time.Now().AddDate(0, 0, int(170*n/s.o.messages)-170)
		err = cmp.Or(os.WriteFile(path, invoiceFile(&s.flows[0], n, min(s.o.imports, s.o.messages-n)), 0o600), os.Chtimes(path, at, at))
	}
	if err != nil {
		return f, err
	}
	s.checkpoint(ctx)
	began := time.Now()
	child, err := h.Program.With("DEDUP_PRESET=hub", "DEDUP_TOPICS_INTAKE=intake.{raw}").Start(h.File("-import.log"), "import", "--documents", folder, "--scope", s.flows[0].Scope)
	if err != nil {
		return f, err
	}
	err = child.Until(ctx, func() bool {
		u, _ := child.Usage() // zero once it has ended
		f.Peak, f.PerSecond = max(f.Peak, float64(u.Peak)/mb), float64(s.o.messages)/time.Since(began).Seconds()
		return false
	})
	if _ = child.Kill(); strings.Contains(child.Log(), fmt.Sprintf(" %d  first copies", s.o.messages)) {
		return f, nil
	}
	return f, err
}

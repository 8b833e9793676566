package cli

import (
	"cmp"
	"fmt"
	"os"
	"strings"
	"time"
)

const stepBarWidth = 20

// stepBar shows the progress of consecutive steps on stderr. On a terminal it redraws one
// line; elsewhere it prints a line per step and every five seconds.
type stepBar struct {
	p        *program
	terminal bool
	step     string
	began    time.Time
	drawn    time.Time
}

func newStepBar(p *program) *stepBar {
	b := &stepBar{p: p, began: time.Now()}
	if f, ok := p.stderr.(*os.File); ok && !p.quiet {
		info, err := f.Stat()
		b.terminal = err == nil && info.Mode()&os.ModeCharDevice != 0
	}
	return b
}

func (b *stepBar) show(step string, done, total int64) {
	interval := 5 * time.Second
	if b.terminal {
		interval = 100 * time.Millisecond
	}
	if step == b.step && done != total && time.Since(b.drawn) < interval {
		return
	}
	b.step, b.drawn = step, time.Now()
	if total > 0 {
		step += fmt.Sprintf(" [%-*s] %d/%d", stepBarWidth, strings.Repeat("=", int(stepBarWidth*done/total)), done, total)
	}
	if b.clear(); b.terminal {
		fmt.Fprint(b.p.stderr, step)
	} else {
		b.p.progress("%s", step)
	}
}

// showIfSlow is show for work that mostly ends at once, and then needs no line in a log.
func (b *stepBar) showIfSlow(step string, done, total int64) {
	if b.terminal || time.Since(b.began) > 5*time.Second {
		b.show(step, done, cmp.Or(total, -1))
	}
}

func (b *stepBar) clear() {
	if b.terminal {
		fmt.Fprint(b.p.stderr, "\r\x1b[K")
	}
}

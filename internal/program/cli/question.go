package cli

import (
	"bufio"
	"os"
	"strings"

	"github.com/spf13/cobra"
)

// isInteractive reports whether a stream is a terminal. The null device is a character device too.
func isInteractive(stream any) bool {
	f, is := stream.(*os.File)
	if !is {
		return false
	}
	info, err := f.Stat()
	null, _ := os.Stat(os.DevNull) // SameFile accepts nil
	return err == nil && info.Mode()&os.ModeCharDevice != 0 && !os.SameFile(info, null)
}

// agrees asks a question on the terminal. Anything but yes, and an interrupt, means no.
func agrees(c *cobra.Command, question string) bool {
	c.PrintErr(question + " [y/N] ")
	answer := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(c.InOrStdin()).ReadString('\n') // a terminal yields one line at a time
		answer <- strings.ToLower(strings.TrimSpace(line))
	}()
	select {
	case <-c.Context().Done():
		return false
	case text := <-answer:
		return text == "y" || text == "yes"
	}
}

// Package program is the top layer of the product. It parses commands (cli), does their work (command),
// and starts and stops the parts (app). It may import every layer but dev.
//
// Read app/app.go first.
package program

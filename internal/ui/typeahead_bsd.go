//go:build darwin || dragonfly || freebsd || netbsd || openbsd

package ui

import (
	"os"

	"golang.org/x/sys/unix"
)

// getTermios is the request that reads the settings of a terminal.
const getTermios = unix.TIOCGETA

// dropTypeahead discards what was typed before.
func dropTypeahead(terminal *os.File) error {
	const input = 1 // FREAD
	return unix.IoctlSetPointerInt(int(terminal.Fd()), unix.TIOCFLUSH, input)
}

package ui

import (
	"os"

	"golang.org/x/sys/unix"
)

// getTermios is the request that reads the settings of a terminal.
const getTermios = unix.TCGETS

// dropTypeahead discards what was typed before.
func dropTypeahead(terminal *os.File) error {
	return unix.IoctlSetInt(int(terminal.Fd()), unix.TCFLSH, unix.TCIFLUSH)
}

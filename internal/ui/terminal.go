package ui

import (
	"os"

	"golang.org/x/sys/unix"
)

// TerminalTaken reports whether another program uses a terminal. A pager or a prompt for a secret switches the echo
// off, and a shell is in the foreground while this process runs in the background.
func TerminalTaken(terminal *os.File) bool {
	fd := int(terminal.Fd())
	if settings, err := unix.IoctlGetTermios(fd, getTermios); err == nil && settings.Lflag&unix.ECHO == 0 {
		return true
	}
	foreground, err := unix.IoctlGetInt(fd, unix.TIOCGPGRP)
	own, ownErr := unix.Getpgid(0)
	return err == nil && ownErr == nil && foreground != own
}

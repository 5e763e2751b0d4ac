package backup

import (
	"errors"
	"syscall"
)

// OfContent is Damaged without the errors of this machine, such as too little memory.
func OfContent(err error) bool {
	why, is := errors.AsType[damaged](err)
	return is && !errors.As(why.error, new(syscall.Errno))
}

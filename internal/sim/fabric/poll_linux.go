package fabric

import "golang.org/x/sys/unix"

const hungUp = unix.POLLRDHUP

package rescue

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// part is a part of the image that has content. Everything else is zeros.
type part struct{ from, length int64 }

// near is how many zeros are copied rather than begin another part.
const near = 4 << 20

// Tar writes blocks of this size.
const block = 512

var errNoMap = errors.New("tar does not say where the image has content")

// partsOf reads the beginning of an archive with one sparse file, in the format that GNU tar calls
// 1.0: headers, then the number of parts, and the place and length of each, as lines of text.
func partsOf(archive []byte) ([]part, error) {
	for len(archive) >= block && archive[156] == 'x' { // an extended header, with its text behind it
		size, err := strconv.ParseInt(strings.Trim(string(archive[124:136]), " \x00"), 8, 32)
		next := block + (size+block-1)/block*block
		if err != nil || size < 0 || next > int64(len(archive)) {
			return nil, errNoMap
		}
		archive = archive[next:]
	}
	if len(archive) < block {
		return nil, errNoMap
	}
	lines := bufio.NewScanner(bytes.NewReader(archive[block:]))
	number := func() (n int64, err error) {
		if !lines.Scan() {
			return 0, errNoMap
		}
		if n, err = strconv.ParseInt(lines.Text(), 10, 64); err != nil || n < 0 || n > 1<<50 {
			return 0, errNoMap
		}
		return n, nil
	}
	count, err := number()
	var out []part
	for range count {
		from, bad := number()
		length, worse := number()
		if err = errors.Join(bad, worse); err != nil {
			return nil, err
		}
		last := len(out) - 1
		switch {
		case length == 0: // the end of the file
		case last >= 0 && from < out[last].from+out[last].length:
			return nil, fmt.Errorf("%w: its parts overlap", errNoMap)
		case last >= 0 && from-out[last].from-out[last].length < near:
			out[last].length = from + length - out[last].from
		default:
			out = append(out, part{from, length})
		}
	}
	if err == nil && len(out) == 0 {
		err = errNoMap
	}
	return out, err
}

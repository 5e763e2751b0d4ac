//go:build linux && soak

package metal

import (
	"bufio"
	"bytes"
	_ "embed"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

//go:embed guest_clang.sh
var guestClang string

const compilerPort = ":3632"

// bpfCompiler compiles the datapath of a guest's Cilium on this machine. The agent allows five minutes for that, and an
// emulated clang needs more. The guest's kernel still verifies and runs the programs.
type bpfCompiler struct {
	clang   string
	sources string // the folder that is /var/lib/cilium/bpf in the image
}

func (b bpfCompiler) serve(listener net.Listener) {
	for {
		c, err := listener.Accept()
		if err != nil {
			return
		}

		go func() {
			defer func() { _ = c.Close() }()
			in := bufio.NewReader(c)
			args := readList(in)
			if out, err := b.compile(args, readList(in)); err != nil {
				_, _ = fmt.Fprintf(c, "failed\n%v", err)
			} else {
				_, _ = fmt.Fprintf(c, "compiled\n%s", out)
			}
		}()
	}
}

// readList reads texts that each end with a zero byte, up to an empty one.
func readList(in *bufio.Reader) (all []string) {
	for {
		text, err := in.ReadString(0)
		if err != nil || len(text) == 1 {
			return all
		}
		all = append(all, text[:len(text)-1])
	}
}

// compile returns clang's output. headers alternates between the name of a file in the guest and its content.
func (b bpfCompiler) compile(args, headers []string) ([]byte, error) {
	if len(headers)%2 != 0 {
		return nil, errors.New("the request is incomplete")
	}

	dir, err := os.MkdirTemp("", "bastide-clang-")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	local := func(name string) string { return filepath.Join(dir, filepath.Clean("/"+name)) }

	for pair := range slices.Chunk(headers, 2) {
		file := local(pair[0])
		err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(pair[1]), 0o600))
		if err != nil {
			return nil, err
		}
	}

	for i, arg := range args {
		args[i] = strings.Replace(arg, "/var/lib/cilium/bpf", b.sources, 1)
		if folder, includes := strings.CutPrefix(arg, "-I"); includes && args[i] == arg {
			args[i] = "-I" + local(folder)
		}
	}

	var complaint bytes.Buffer
	cmd := exec.Command(b.clang, args...)
	cmd.Dir = dir
	cmd.Stderr = &complaint
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%w: %s", err, complaint.String())
	}
	return out, nil
}

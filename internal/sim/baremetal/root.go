package baremetal

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/interp"

	"bastide/internal/sim/hardware"
)

// boardUUID is a file that only root may read.
const boardUUID = "/sys/class/dmi/id/product_uuid"

// writeSystemFiles writes the files that describe a rescue system and its machine.
//
//nolint:lll // it has long lines of data
func writeSystemFiles(memory string, m hardware.Metal) (err error) {
	for name, text := range map[string]string{
		boardUUID:                        m.UUID,
		"/sys/class/dmi/id/product_name": "Simulated " + m.CommercialType,
		"/etc/os-release":                "NAME=\"Ubuntu\"\nID=ubuntu\nPRETTY_NAME=\"Ubuntu 20.04.6 LTS\"\nVERSION_ID=\"20.04\"",
	} {
		at := filepath.Join(memory, name)
		err = errors.Join(err, os.MkdirAll(filepath.Dir(at), 0o700), os.WriteFile(at, []byte(text+"\n"), 0o600))
	}
	return err
}

// failure ends a command with a line of text.
func failure(hc interp.HandlerContext, text string) error {
	_, _ = io.WriteString(hc.Stderr, text+"\n") // its client may be gone
	return interp.ExitStatus(1)
}

// sudo runs a command as root. It asks for the password each time, unless the machine has FreeSudo.
func (r *rescue) sudo(ctx context.Context, hc interp.HandlerContext, args []string) error {
	var nonInteractive, fromStdin bool
	prompt := "[sudo] password for " + r.machine.Rescue.User + ": "
	for ; len(args) > 0 && strings.HasPrefix(args[0], "-"); args = args[1:] {
		switch {
		case args[0] == "-n":
			nonInteractive = true
		case args[0] == "-S":
			fromStdin = true
		case args[0] == "-p" && len(args) > 1:
			prompt = args[1]
			args = args[1:]
		case args[0] != "-k" && args[0] != "--":
			return failure(hc, "sudo: the simulated one does not know "+args[0])
		}
	}
	switch {
	case len(args) == 0:
		return failure(hc, "sudo: a command is missing")
	case r.machine.Rescue.FreeSudo || isRoot(ctx):
	case nonInteractive:
		return failure(hc, "sudo: a password is required")
	case !fromStdin:
		return failure(hc,
			"sudo: a terminal is required to read the password; "+
				"either use the -S option to read from standard input or configure an askpass helper")
	default:
		_, _ = io.WriteString(hc.Stderr, prompt)
		if typed := firstLine(hc.Stdin); typed == "" || typed != r.machine.Rescue.Password {
			return failure(hc, "Sorry, try again.\nsudo: 1 incorrect password attempt")
		}
	}
	return r.exec(context.WithValue(ctx, asRoot{}, true), args)
}

// firstLine reads byte by byte, as sudo does: the rest is for the command.
func firstLine(in io.Reader) string {
	var line []byte
	for b := make([]byte, 1); in != nil && len(line) < 256; line = append(line, b[0]) {
		if _, err := io.ReadFull(in, b); err != nil || b[0] == '\n' {
			break
		}
	}
	return string(line)
}

// aptGet installs programs that the system lacks.
func (r *rescue) aptGet(hc interp.HandlerContext, args []string) error {
	args = slices.DeleteFunc(slices.Clone(args), func(a string) bool { return strings.HasPrefix(a, "-") })
	if len(args) == 0 || (args[0] != "update" && args[0] != "install") {
		return failure(hc, "apt-get: the simulated one knows only update and install")
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.lacks = slices.DeleteFunc(r.lacks, func(name string) bool {
		return slices.Contains(args[1:], name) || (name == "cryptsetup" && slices.Contains(args[1:], "cryptsetup-bin"))
	})
	return nil
}

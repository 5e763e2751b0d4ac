package baremetal

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/interp"
	"mvdan.cc/sh/v3/syntax"
)

// The rescue system's commands come from a client that has the machine to itself. So an
// interpreter runs the shell's part, and starts only the programs below. No path
// leads out of the server's folder.

// devices are the files in /dev that are those of this machine.
var devices = []string{"/dev/null", "/dev/zero", "/dev/stdin", "/dev/stdout", "/dev/stderr"}

// asRoot marks what sudo runs.
type asRoot struct{}

func isRoot(ctx context.Context) bool { return ctx.Value(asRoot{}) != nil }

// run runs a script and returns its exit status.
func (r *rescue) run(ctx context.Context, script string, in io.Reader, out, errs io.Writer) int {
	parsed, err := syntax.NewParser().Parse(strings.NewReader(script), "bash")
	if err != nil {
		fmt.Fprintln(errs, err)
		return 2
	}
	shell, err := interp.New(interp.StdIO(in, out, errs), interp.Dir(r.memory()), interp.Env(expand.ListEnviron("HOME=/", "PATH=/usr/bin")),
		interp.ExecHandlers(func(interp.ExecHandlerFunc) interp.ExecHandlerFunc { return r.exec }), interp.OpenHandler(r.openFile),
		interp.StatHandler(func(ctx context.Context, name string, _ bool) (fs.FileInfo, error) {
			at, err := r.locate(name)
			if err != nil {
				return nil, err
			}
			return os.Stat(at)
		}),
		interp.AccessHandler(func(context.Context, string, interp.AccessMode) error { return nil }),
		interp.ReadDirHandler2(func(context.Context, string) ([]fs.DirEntry, error) { return nil, nil }),
		interp.CallHandler(func(ctx context.Context, args []string) ([]string, error) {
			if args[0] == "cd" || args[0] == "source" || args[0] == "." {
				return nil, fmt.Errorf("%s: the simulated rescue system does not have it", args[0])
			}
			if args[0] == "command" && len(args) > 1 && args[1] == "-v" { // it would look at this machine
				return append([]string{"which"}, args[2:]...), nil
			}
			return args, nil
		}))
	if err != nil {
		fmt.Fprintln(errs, err)
		return 1
	}
	err = shell.Run(ctx, parsed)
	var status interp.ExitStatus
	switch {
	case err == nil:
		return 0
	case errors.As(err, &status):
		return int(status)
	}
	fmt.Fprintln(errs, err)
	return 1
}

func (r *rescue) memory() string { return filepath.Join(r.folder, "memory") }

// locate is the place of a file of the rescue system on this machine.
func (r *rescue) locate(name string) (string, error) {
	if slices.Contains(devices, name) {
		return name, nil
	}
	name = strings.TrimPrefix(name, r.memory()) // the interpreter makes relative names absolute
	name = path.Clean("/" + name)
	if p, ok := r.part(name); ok && p.Content != nil {
		return r.partFile(p), nil
	}
	if strings.HasPrefix(name, "/dev/") {
		d, found := r.named(name)
		if !found {
			return "", &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
		}
		return r.file(d), nil
	}
	return filepath.Join(r.memory(), name), nil
}

// openFile is for redirections.
func (r *rescue) openFile(ctx context.Context, name string, flag int, perm os.FileMode) (io.ReadWriteCloser, error) {
	at, err := r.locate(name)
	if err != nil {
		return nil, err
	}
	if r.onDisk(at) {
		if !isRoot(ctx) {
			return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrPermission}
		}
		flag &^= os.O_TRUNC | os.O_CREATE // a disk keeps its size
	}
	return os.OpenFile(at, flag, perm)
}

func (r *rescue) onDisk(at string) bool { return filepath.Dir(at) == disks(r.folder) }

// exec runs a command that is not built into the shell.
func (r *rescue) exec(ctx context.Context, args []string) error {
	hc := interp.HandlerCtx(ctx)
	fail := func(status int, format string, a ...any) error {
		fmt.Fprintf(hc.Stderr, "%s: %s\n", args[0], fmt.Sprintf(format, a...))
		return interp.ExitStatus(status)
	}
	switch args[0] {
	case "sudo":
		return r.sudo(ctx, hc, args[1:])
	case "true":
		return nil
	case "sh", "bash":
		return r.script(ctx, hc, args[1:])
	case "which":
		for _, name := range args[1:] {
			if !r.installed(name) {
				return interp.ExitStatus(1)
			}
			fmt.Fprintln(hc.Stdout, "/usr/bin/"+name)
		}
		return nil
	case "lsblk":
		return r.lsblk(hc, args[1:])
	case "ls":
		return r.ls(hc, args[1:])
	case "blkdiscard":
		return r.blkdiscard(ctx, hc, args[1:])
	}
	if !r.installed(args[0]) {
		return fail(127, "command not found")
	}
	if own := map[string]func(interp.HandlerContext, []string) error{"apt-get": r.aptGet, "mdadm": r.mdadm,
		"wipefs":     r.wipefs,
		"cryptsetup": r.cryptsetup}[args[0]]; own != nil {
		if !isRoot(ctx) {
			return fail(1, "Permission denied")
		}
		return own(hc, args[1:])
	}
	program, err := exec.LookPath(args[0])
	if err != nil {
		r.log.Error("the rescue system lacks a program, because this machine does", "program", args[0])
		return fail(127, "command not found")
	}
	own := []string{}
	for _, a := range args[1:] {
		if known := options[args[0]]; known != nil && len(a) > 1 && a[0] == '-' && !known.MatchString(a) {
			return fail(1, "the simulated rescue system does not have the option %s", a)
		}
		a, err := r.argument(ctx, args[0], a)
		if err != nil {
			return fail(1, "%v", err)
		}
		if target, ok := strings.CutPrefix(a, "of="); ok && r.onDisk(target) {
			own = append(own, "conv=notrunc") // a disk keeps its size
		}
		own = append(own, a)
	}
	cmd := exec.CommandContext(ctx, program, own...)
	cmd.Dir, cmd.Stdin, cmd.Stdout, cmd.Stderr = r.memory(), hc.Stdin, hc.Stdout, hc.Stderr
	// Nothing that runs here may leave this machine.
	cmd.Env = []string{"LC_ALL=C", "HOME=" + r.memory(), "http_proxy=http://127.0.0.1:9", "https_proxy=http://127.0.0.1:9", "no_proxy=127.0.0.1,localhost"}
	err = cmd.Run()
	if grown := r.shrink(); grown != "" && err == nil {
		return fail(1, "error writing '/dev/%s': No space left on device", grown)
	}
	var exit *exec.ExitError
	if errors.As(err, &exit) {
		return interp.ExitStatus(max(exit.ExitCode(), 1))
	}
	return err
}

// script is sh with -c, or with its script on the standard input.
func (r *rescue) script(ctx context.Context, hc interp.HandlerContext, args []string) error {
	var text string
	options, rest := "", args
	for len(rest) > 0 && strings.HasPrefix(rest[0], "-") {
		options, rest = options+strings.TrimPrefix(rest[0], "-"), rest[1:]
	}
	switch {
	case strings.Contains(options, "c") && len(rest) > 0:
		text = rest[0]
	case len(rest) == 0:
		b, err := io.ReadAll(hc.Stdin)
		if err != nil {
			return err
		}
		text = string(b)
	default:
		fmt.Fprintln(hc.Stderr, "sh: the simulated rescue system runs no files")
		return interp.ExitStatus(127)
	}
	for _, o := range []string{"e", "u", "x"} {
		if strings.Contains(options, o) {
			text = "set -" + o + "\n" + text
		}
	}
	if status := r.run(ctx, text, hc.Stdin, hc.Stdout, hc.Stderr); status != 0 {
		return interp.ExitStatus(status)
	}
	return nil
}

// argument translates the path in an argument such as /dev/sda or of=/dev/sda.
func (r *rescue) argument(ctx context.Context, program, a string) (string, error) {
	if program == "curl" && (strings.HasPrefix(a, "http://") || strings.HasPrefix(a, "https://")) {
		return a, nil
	}
	if !strings.Contains(a, "/") && a != ".." {
		return a, nil
	}
	key, name := "", a
	if k, v, ok := strings.Cut(a, "="); ok && !strings.Contains(k, "/") {
		key, name = k+"=", v
	}
	if !strings.HasPrefix(name, "/") {
		return "", fmt.Errorf("%s: the simulated rescue system accepts only absolute paths", a)
	}
	at, err := r.locate(name)
	if err != nil {
		return "", fmt.Errorf("failed to open '%s': No such file or directory", name)
	}
	switch {
	case name == boardUUID && !isRoot(ctx):
		return "", fmt.Errorf("%s: Permission denied", name)
	case !r.onDisk(at):
	case !programs[program]:
		return "", fmt.Errorf("%s: in the simulated rescue system only dd and redirections write disks", name)
	case !isRoot(ctx):
		return "", fmt.Errorf("failed to open '%s': Permission denied", name)
	}
	return key + at, nil
}

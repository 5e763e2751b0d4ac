package rescue

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"

	"bastide/internal/outcome/shell"
)

// System is a rescue system after one boot. Each boot gives it a new host key, which Scaleway does not publish. So
// bastide trusts the key of the first login, and accepts no other until the next boot.
type System struct {
	ByPassword bool // it refuses the SSH keys, and takes the password
	SudoAsks   bool // sudo asks for the password

	target  Target
	address netip.AddrPort
	host    ssh.PublicKey
}

// Run runs a command as the rescue user, and returns what it printed.
func (s *System) Run(ctx context.Context, command string) ([]byte, error) {
	return s.run(ctx, command, nil, nil)
}

// root is the user of an Instance's rescue system.
const root = "root"

// Root runs a script as root until its first error. input may be nil.
func (s *System) Root(ctx context.Context, script string, input io.Reader) ([]byte, error) {
	if s.target.Login.User == root {
		return s.run(ctx, shell.Command("sh", "-ec", script), input, nil)
	}
	if !s.SudoAsks {
		return s.run(ctx, shell.Command("sudo", "-n", "sh", "-ec", script), input, nil)
	}
	// sudo reads one line and leaves the rest. With -k it always does, so the script never gets the password.
	var typed io.Reader = strings.NewReader(s.target.Login.Password + "\n")
	if input != nil {
		typed = io.MultiReader(typed, input)
	}
	return s.run(ctx, shell.Command("sudo", "-k", "-S", "-p", "", "sh", "-ec", script), typed, nil)
}

// run runs a command and returns what it printed. progress gets the number of bytes that dd counts.
func (s *System) run(ctx context.Context, command string, input io.Reader, progress func(int64)) ([]byte, error) {
	client, hangUp, err := s.connect(ctx)
	if err != nil {
		return nil, err
	}
	defer hangUp()
	session, err := client.NewSession()
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	session.Stdin, session.Stdout = input, &out
	stderr, err := session.StderrPipe()
	if err == nil {
		err = session.Start(command)
	}
	if err != nil {
		return nil, err
	}
	last := readStderr(bufio.NewScanner(stderr), progress)
	if password := s.target.Login.Password; password != "" {
		last = strings.ReplaceAll(last, password, "***")
	}
	err = session.Wait()
	var exit *ssh.ExitError
	switch {
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case errors.As(err, &exit):
		return out.Bytes(), &commandError{exit.ExitStatus(), last}
	case err != nil:
		return nil, fmt.Errorf("the connection to the rescue system was lost: %w", err)
	}
	return out.Bytes(), nil
}

// readStderr reads the standard error of a command. It passes dd's byte counts to progress, and returns the last three
// other lines.
func readStderr(lines *bufio.Scanner, progress func(int64)) string {
	lines.Split(scanLinesOrProgress)
	var words []string
	for lines.Scan() {
		var n int64
		var unit string
		text := strings.TrimSpace(lines.Text())
		if _, err := fmt.Sscan(text, &n, &unit); err == nil && unit == "bytes" {
			if progress != nil {
				progress(n)
			}
		} else if text != "" && !strings.Contains(text, " records ") {
			words = append(words, text)
		}
	}
	return strings.Join(words[max(0, len(words)-3):], "; ")
}

// scanLinesOrProgress ends lines at a line feed or, as progress does, at a carriage return.
func scanLinesOrProgress(data []byte, end bool) (int, []byte, error) {
	if i := slices.IndexFunc(data, func(b byte) bool { return b == '\n' || b == '\r' }); i >= 0 {
		return i + 1, data[:i], nil
	}
	if end && len(data) > 0 {
		return len(data), data, nil
	}
	return 0, nil, nil
}

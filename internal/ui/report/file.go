package report

import (
	"errors"
	"io"
	"os"
	"time"

	"bastide/internal/outcome"
)

// signature begins each page.
const signature = `<!doctype html><html lang="en" data-bastide-report>`

// Begin writes a page that says that the command has not ended. This proves that the file can be
// written, and a kill cannot leave the verdict of an earlier run in it.
func (r *Report) Begin(file string) error {
	err := replaceable(file)
	if err == nil {
		err = r.save(file, outcome.Done)
	}
	if err != nil {
		return outcome.Refuse("cannot write the report to "+file, "", "name another file with --report; nothing was done").Because(err)
	}
	return nil
}

// End writes the page of the command that has ended.
func (r *Report) End(file string, code outcome.Code, at time.Time) error {
	r.mu.Lock()
	r.Own.end(code == outcome.Done || code == outcome.Changes, at)
	r.mu.Unlock()
	if err := r.save(file, code); err != nil {
		return outcome.Fail("the report was not written", "", "the command itself has ended; name another file with --report next time").Because(err)
	}
	return nil
}

func (r *Report) save(file string, code outcome.Code) error {
	text, err := r.html(code)
	if err != nil {
		return err
	}
	return os.WriteFile(file, []byte(text), 0o644)
}

// replaceable protects other files from a slip such as --report secrets.age.
func replaceable(file string) error {
	info, err := os.Stat(file)
	switch {
	case err != nil:
		return nil // it is new, or writing will say what is wrong
	case !info.Mode().IsRegular():
		return errors.New("it is not a regular file")
	}
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	head, err := io.ReadAll(io.LimitReader(f, int64(len(signature))))
	if len(head) > 0 && string(head) != signature {
		return errors.New("it exists and is not a report")
	}
	return err
}

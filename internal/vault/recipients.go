package vault

import (
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"

	"filippo.io/age"
	"filippo.io/age/plugin"

	"bastide/internal/estate"
)

// program is what age starts for a plug-in.
func program(name string) string { return "age-plugin-" + name }

// missingError names the plug-ins that recipients need and this machine lacks.
type missingError []string

func (m missingError) Error() string {
	return "secrets.recipients needs " + strings.Join(m, " and ") + ", which is not in PATH"
}

// recipients are those to which this machine can encrypt, and the plug-ins that the others need.
func (f File) recipients() (usable []age.Recipient, missing missingError, err error) {
	for _, text := range f.Recipients {
		r, err := estate.ParseRecipient(text, Keys{Notice: f.Notice}.pluginUI())
		if err != nil {
			return nil, nil, err
		}
		p, is := r.(*plugin.Recipient)
		if !is {
			usable = append(usable, r)
		} else if _, err := exec.LookPath(program(p.Name())); err == nil {
			usable = append(usable, r)
		} else if !slices.Contains(missing, program(p.Name())) {
			missing = append(missing, program(p.Name()))
		}
	}
	return usable, missing, nil
}

// Seal encrypts to all of the bundle's recipients, or fails. It refuses a recipient who has left the estate.
func (f File) Seal(plain []byte) ([]byte, error) {
	ledger := f.Ledger()
	if barred := adminRecords(f.holders()).Where(ledger.Bars); len(barred) > 0 {
		return nil, LeaversError(barred)
	}
	to, missing, err := f.recipients()
	if err != nil {
		return nil, err
	}
	if missing != nil {
		return nil, missing
	}
	if to, err = f.withNote(to, ledger); err != nil {
		return nil, err
	}
	return seal(plain, to)
}

// EncryptJournal is Seal, but it leaves out recipients whose plug-in is missing, and says so. A colleague's
// hardware key should not stop a run.
func (f File) EncryptJournal(plain []byte) ([]byte, error) {
	to, err := f.present("the journal of this run is not encrypted to its keys")
	if err != nil {
		return nil, err
	}
	return seal(plain, to)
}

// present returns the recipients to which this machine can encrypt. If it leaves one out, it gives a notice with the
// consequence. It fails if it cannot give that notice.
func (f File) present(consequence string) ([]age.Recipient, error) {
	to, missing, err := f.recipients()
	switch {
	case err != nil:
		return nil, err
	case missing == nil:
		return to, nil
	case f.Notice == nil, len(to) == 0:
		return nil, missing
	}
	f.Notice(missing.Error() + "; " + consequence)
	return to, nil
}

// SealAdvice says what to do about an error of Seal.
func SealAdvice(err error) string {
	if leavers, is := errors.AsType[LeaversError](err); is {
		return leavers.Advice().Text
	}
	if missing, ok := errors.AsType[missingError](err); ok {
		return "install " + strings.Join(missing, " and ") + ", then run the command again"
	}
	return "correct secrets.recipients in the environment file"
}

// postQuantum asks a recipient for its kind, which a plug-in tells only while it encrypts.
func postQuantum(r age.Recipient) (bool, error) {
	labelled, is := r.(age.RecipientWithLabels)
	if !is {
		return false, nil
	}
	_, labels, err := labelled.WrapWithLabels(make([]byte, 16))
	return slices.Contains(labels, "postquantum"), err
}

// pluginUI lets a plug-in talk to the user. Without a terminal, its questions fail.
func (k Keys) pluginUI() *plugin.ClientUI {
	ui := &plugin.ClientUI{}
	if k.Notice != nil {
		ui.DisplayMessage = func(name, message string) error {
			k.Notice(program(name) + ": " + message)
			return nil
		}
		ui.WaitTimer = func(name string) { k.Notice("waiting for " + program(name) + "; your hardware key may need a touch") }
	}
	if k.Prompt == nil {
		return ui
	}
	ui.RequestValue = func(name, prompt string, _ bool) (string, error) {
		answer, err := k.Prompt(program(name) + ": " + strings.TrimRight(prompt, ": "))
		return answer.Reveal(), err
	}
	ui.Confirm = func(name, prompt, yes, no string) (bool, error) {
		label := fmt.Sprintf("%s: %s (Enter for %q)", program(name), prompt, yes)
		if no != "" {
			label = fmt.Sprintf("%s: %s (Enter for %q, n for %q)", program(name), prompt, yes, no)
		}
		answer, err := k.Prompt(label)
		return no == "" || strings.TrimSpace(answer.Reveal()) == "", err
	}
	return ui
}

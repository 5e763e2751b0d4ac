package fault

import "fmt"

// Account chooses how the API treats the account where the evidence is divided.
type Account struct {
	// Mail is what happens to a request to unblock a security group's mail without a verified identity:
	// ignored or allowed. Empty refuses it.
	Mail string `yaml:"mail" json:"mail,omitempty"`
	// WholeNames keeps the name filters of IAM, projects and secrets from finding longer names.
	WholeNames bool `yaml:"wholeNames" json:"wholeNames,omitempty"`
	// ReadToAttach lets a key that only reads a private network attach something to it.
	ReadToAttach bool `yaml:"readToAttach" json:"readToAttach,omitempty"`
}

func (a Account) check() error {
	if a.Mail != "" && a.Mail != "ignored" && a.Mail != "allowed" {
		return fmt.Errorf("mail is %q, neither ignored nor allowed", a.Mail)
	}
	return nil
}

// Account is how the API treats the account.
func (e *Engine) Account() Account {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.script.Account
}

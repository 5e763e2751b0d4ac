package dataloss

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"bastide/test/dataloss/ledger"
	"bastide/test/dataloss/script"
)

// These are keys of Counts.
const (
	keysDeleted = "(API keys deleted)"
	iamFollowed = "(scripts of iam)"
)

// deleteKeys runs the commands that destroy has printed for the cluster's API keys and their secrets.
func (p *Player) deleteKeys(ctx context.Context, printed []printedCommand) error {
	for _, c := range printed {
		if !c.is(deletesKeys) {
			continue
		}

		p.logf("    %s", c)
		if err := p.Account.Delete(ctx, string(c)); err != nil {
			return err
		}

		for _, key := range regexp.MustCompile(keyDeletion).FindAllStringSubmatch(string(c), -1) {
			p.deletedKeys = append(p.deletedKeys, key[1])
			p.Counts[keysDeleted]++
		}
	}
	return p.happened(ctx)
}

// commandWithKeys runs a command. While that refuses for lack of API keys, it creates them, and runs it again.
func (p *Player) commandWithKeys(ctx context.Context, args []string, why ledger.Restore) (output, error) {
	var followed []printedCommand
	for {
		o, err := p.insist(ctx, args, script.Fault{}, why)
		if err != nil {
			return o, err
		}

		advised := o.missingKeys()
		if len(advised) == 0 {
			return o, nil
		}

		for _, c := range advised {
			if slices.Contains(followed, c) {
				return o, ledger.AdviceRule.Broken("a refusal asks for `%s` a second time", c.general())
			}

			followed = append(followed, c)
			if err := p.createKeys(ctx, c); err != nil {
				return o, err
			}
		}
	}
}

// missingKeys returns the commands of iam that a refusal advises; none after any other ending.
func (o output) missingKeys() []printedCommand {
	if o.exit != 3 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(o.printed), func(c printedCommand) bool { return !c.is(createsKeys) })
}

// createKeys runs a printed command of iam, and then the script that it prints.
func (p *Player) createKeys(ctx context.Context, c printedCommand) error {
	args := p.argsOf(printedCommand(strings.TrimSuffix(string(c), " | sh")))
	if err := p.checkouts.enter(args); err != nil {
		return err
	}

	stdout, stderr, exit, err := p.Run(ctx, args, script.Fault{})
	if err != nil {
		return err
	}
	if exit != 0 {
		return ledger.AdviceRule.Broken("`%s` exits with %d: %s", c.general(), exit, stderr)
	}

	p.logf("    bastide %s | sh", strings.Join(args, " "))
	if err := p.Account.Create(ctx, string(stdout)); err != nil {
		return err
	}

	p.Counts[iamFollowed]++
	return p.happened(ctx)
}

// judgeKeys fails if a Secret of the cluster contains a deleted API key. The model's programs would not notice that.
func (p *Player) judgeKeys(ctx context.Context) error {
	if len(p.deletedKeys) == 0 {
		return nil
	}

	status, answer := p.Kubernetes(ctx, http.MethodGet, "/api/v1/secrets", "")
	if err := expect(status, answer); err != nil {
		return fmt.Errorf("listing the Secrets: %w", err)
	}

	var secrets struct {
		Items []struct {
			Metadata struct{ Namespace, Name string }
			Data     map[string][]byte
		}
	}
	if err := json.Unmarshal(answer, &secrets); err != nil {
		return err
	}

	for _, secret := range secrets.Items {
		for _, value := range secret.Data {
			if slices.ContainsFunc(p.deletedKeys, func(key string) bool { return bytes.Contains(value, []byte(key)) }) {
				return ledger.KeyRule.Broken("the Secret %s/%s has one", secret.Metadata.Namespace, secret.Metadata.Name)
			}
		}
	}
	return nil
}

package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/command/destroy"
	"bastide/internal/estate"
	"bastide/internal/outcome/words"
	"bastide/internal/plan/price"
	"bastide/internal/ui"
)

// showTeardown says how much goes, what stays, and last, next to the question, what is lost.
func (a *app) showTeardown(d destroy.Teardown) {
	name := d.Title()
	a.ui.Table(inventoryTable(name, d.Before.Items))
	if a.output == "json" { // programs get only what is sure to stay, and the verdict tells them of the bucket
		if len(d.Kept) > 0 {
			a.ui.Table(keptList{d, d.Kept}.document())
		}
		return
	}
	if going := d.Going(); len(going) > 0 {
		a.prose(fmt.Sprintf("destroy deletes %s of %s, and saves about %s euros a month%s\n\n",
			words.Count(len(going), "resource"), name, monthly(going...).Euros(2), ui.Mark(a.simulated.Load())))
	}
	if kept := slices.Concat(d.Kept, d.PerhapsKept()); len(kept) > 0 {
		list := keptList{d, kept}
		a.ui.Table(list.table())
		a.prose(strings.Join(list.notes(), "\n") + "\n\n")
	}
	a.ui.Stakes(d.AtStake())
}

// prose prints a text that has no document. The caller makes sure that the output is not JSON.
func (a *app) prose(text string) { a.ui.Result("text", text, struct{}{}) }

// monthly adds up the prices that bastide's table has for some resources.
func monthly(items ...destroy.Item) (sum price.Amount) {
	for _, it := range items {
		if it.Spec != nil {
			sum += price.Monthly(it.Spec)
		}
	}
	return sum
}

// showExternalRecords names the records that may lead to an address which the estate has given up.
func (a *app) showExternalRecords(e *estate.Estate, retired bool) {
	for _, h := range e.Edge.ExternalHosts() {
		do := "delete the record of " + h.Name + " at its DNS provider"
		if retired {
			do = "check that the record of " + h.Name + " leads to the new estate"
		}
		a.ui.Notice(do + ", because Scaleway can give the old address to another customer")
	}
}

const unnamedKey = "delete the key that this secret has in the Scaleway console"

// showKeysLeft prints the commands that delete the cluster's API keys, and returns what the verdict adds about them.
// Programs get notices instead.
func (a *app) showKeysLeft(name string, d destroy.Teardown) (clause string) {
	if d.KeysUnread != nil {
		a.ui.Notice("API keys of the cluster may remain, because Secret Manager could not be read: " +
			d.KeysUnread.Error())
		if a.output != "json" && len(d.Keys) == 0 {
			return "perhaps API keys and their secrets, which could not be read"
		}
	}
	if a.output == "json" || len(d.Keys) == 0 {
		for _, k := range d.Keys {
			if k.DeleteKey == "" {
				a.ui.Notice(fmt.Sprintf("the secret %s keeps an API key of the cluster; %s, then run `%s`",
					k.Secret, unnamedKey, k.DeleteSecret))
				continue
			}
			a.ui.Notice(fmt.Sprintf("the secret %s keeps an API key of the cluster; to end the key, run `%s`, then `%s`",
				k.Secret, k.DeleteKey, k.DeleteSecret))
		}
		return ""
	}
	a.prose("\nbastide never changes IAM, so all API keys stay, also yours and that of CI.\n" +
		"Unless you will bring " + name + " back, delete the cluster's keys, and empty their secrets:")
	for _, k := range d.Keys {
		a.ui.Verbatim("text", "\n"+k.Secret+"\n  "+cmp.Or(k.DeleteKey, "# "+unnamedKey)+"\n  "+k.DeleteSecret, struct{}{})
	}
	a.prose("")
	return words.Count(len(d.Keys), "API key") + " (see above)"
}

package wizard

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/vault"
)

// chatDomains have the webhooks of each chat.
var chatDomains = map[string]string{
	"hooks.slack.com":       "slack",
	"discord.com":           "discord",
	"discordapp.com":        "discord",
	"webhook.office.com":    "teams",
	"logic.azure.com":       "teams",
	"api.powerplatform.com": "teams",
	"chat.googleapis.com":   "google-chat",
}

// Chat is the chat that the webhook belongs to, if its host tells.
func (a answers) Chat() string {
	u, err := url.Parse(a.Alerts)
	if err != nil {
		return ""
	}
	for domain, chat := range chatDomains {
		if !strings.HasSuffix("."+strings.ToLower(u.Hostname()), "."+domain) {
			continue
		}
		if chat == "discord" && strings.HasSuffix(u.Path, "/slack") { // there it takes Slack's form
			return "slack"
		}
		return chat
	}
	return ""
}

// Receivers are the URLs that the user gave, by their names in secrets.values.
func (a answers) Receivers() map[string]vault.Secret {
	all := map[string]vault.Secret{}
	for name, address := range map[string]string{"ALERTS_URL": a.Alerts, "HEARTBEAT_URL": a.Heartbeat} {
		if address != none {
			all[name] = vault.NewSecret(address)
		}
	}
	return all
}

// checkReceivers quotes no URL, because these are secret.
func (a answers) checkReceivers() error {
	for _, address := range a.Receivers() {
		if strings.HasPrefix(address.Reveal(), "$") {
			return errors.New("it is a variable; write the URL itself, which init encrypts")
		}
		if err := estate.CheckAddress(address.Reveal()); err != nil {
			return fmt.Errorf("%w; write a URL, or %s", err, none)
		}
	}
	return nil
}

// warnOfEmptyReceivers names each flag that got an empty URL, which mostly comes from a variable that is not set.
func (w *wizard) warnOfEmptyReceivers() {
	for _, s := range Settings {
		if s.receiver && w.gave(s.Flag) && strings.TrimSpace(w.Given[s.Flag]) == "" {
			w.Notice("warning: --" + s.Flag + " is empty, so the estate sends no " + s.Flag +
				"; if you meant to give a URL, add it to maintenance.alerts in the file")
		}
	}
}

// Unset are the secrets that the pod needs from values.age, if init has not stored them.
func (r *Result) Unset() (names []string) {
	m := r.Estate.Maintenance
	stored := slices.ContainsFunc(r.Files, func(f File) bool {
		return strings.HasSuffix(f.Path, vault.ValuesName) && !f.Kept
	})
	if stored || !m.InCluster {
		return nil
	}
	for _, address := range []estate.Address{m.Alerts.Alertmanager, m.Alerts.Webhook, m.Alerts.Heartbeat} {
		if name, is := address.Variable(); is && r.Estate.Secrets.Values[name].SecretManager == "" {
			names = append(names, name)
		}
	}
	return names
}

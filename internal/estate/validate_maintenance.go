package estate

import (
	"errors"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	longestRepairWait = 7 * 24 * time.Hour
	longestWindow     = 24 // hours
)

var (
	timeOfDay = regexp.MustCompile(`^([01]?[0-9]|2[0-3]):[0-5][0-9]$`)
	// zoneName matches the names of time zones, except those that only some machines have, such as localtime and
	// posix/Europe/Paris.
	zoneName = regexp.MustCompile(`^[A-Z][A-Za-z0-9_+-]*(/[A-Z][A-Za-z0-9_+-]*)*$`)
)

func (s *source) validateMaintenance(m Maintenance) {
	if m.Repair != nil {
		s.validateRepair(*m.Repair)
	}
	if m.Window != nil {
		s.validateWindow(*m.Window)
	}
	s.validateAddress("maintenance.alerts.alertmanager", m.Alerts.Alertmanager)
	s.validateAddress("maintenance.alerts.webhook", m.Alerts.Webhook)
	s.validateAddress("maintenance.alerts.heartbeat", m.Alerts.Heartbeat)
	s.validateChat(m.Alerts)
}

func (s *source) validateChat(a Alerts) {
	const path = "maintenance.alerts.chat"
	switch {
	case strings.ContainsAny(a.Chat, "/$"): // it may be secret, so it is not quoted
		s.refuse(path, "is an address", "it only says which chat the webhook belongs to",
			"move the address to webhook, and write "+oneOfText(Chats))
	case a.Chat != "" && a.Webhook == "":
		s.refuse(path, "needs a webhook", "it only says which chat the webhook belongs to",
			"add `webhook: $ALERTS_URL`, or remove the line")
	default:
		s.oneOf(path, a.Chat, Chats, "each chat needs its own form of message")
	}
}

func (s *source) validateRepair(r Repair) {
	const path = "maintenance.repair."
	valid := func(key, text string, d time.Duration) bool {
		if d < time.Second || d > longestRepairWait {
			s.refuse(path+key, quoted(text)+" is not a time from 1s to 7d", "a worker is left alone for that long",
				"write a number and s, m or h, such as 30m")
			return false
		}
		return true
	}
	reboots := valid("rebootAfter", r.RebootAfter, r.Reboot())
	releases := r.ReleaseAfter != "" && valid("releaseAfter", r.ReleaseAfter, r.Release())
	if releases && reboots && r.Release() <= r.Reboot() {
		s.refuse(path+"releaseAfter", "is not longer than rebootAfter, "+r.RebootAfter,
			"both count from the worker's death, and the reboot needs time to help",
			"write a longer time, or a shorter rebootAfter, as in {rebootAfter: 5m, releaseAfter: 10m}")
	}

	switch {
	case r.ReplaceAfter == "" && r.DeleteLocalData:
		s.refuse(path+"deleteLocalData", "needs replaceAfter", "a reboot deletes no data",
			"add replaceAfter: 30m, or remove the line")
	case r.ReplaceAfter != "" && valid("replaceAfter", r.ReplaceAfter, r.Replace()) && reboots &&
		r.Replace() <= r.Reboot():
		s.refuse(path+"replaceAfter", "is not longer than rebootAfter, "+r.RebootAfter,
			"both count from the worker's death, and the reboot needs time to help",
			"write a longer time, such as "+SpellDuration(min(2*r.Reboot(), longestRepairWait).String()))
	case releases && r.Replace() > 0 && r.Replace() < r.Release():
		s.refuse(path+"replaceAfter", "is shorter than releaseAfter, "+r.ReleaseAfter,
			"both count from the worker's death, and a worker's volumes are freed before it is replaced",
			"write a longer time, or remove releaseAfter")
	}
}

func (s *source) validateWindow(w Window) {
	const path = "maintenance.window."
	if w.Days != nil && len(w.Days) == 0 {
		s.refuse(path+"days", "is empty", "it could mean every day, or none",
			"name days, such as [sat], or remove the line for every day")
	}
	s.noEmpty(path+"days", w.Days, "sat")
	for i, day := range w.Days {
		s.oneOf(indexed(path+"days", i), day, weekdays, "a day has the first three letters of its English name")
	}
	s.noRepeat(path+"days", w.Days)
	if w.Start != "" && !timeOfDay.MatchString(w.Start) {
		s.refuse(path+"start", quoted(w.Start)+" is not a time of day", "it has hours and minutes, from 00:00 to 23:59",
			`write one such as "03:00"`)
	}
	s.between(path+"hours", w.Hours, 1, longestWindow, "a window is open for 1 to 24 hours",
		"write such a number, and name more days for a longer one")
	if !isTimeZone(w.TimeZone) {
		s.refuse(path+"timeZone", quoted(w.TimeZone)+" is not a time zone",
			"the window has to mean the same on every machine",
			"write a name of the IANA database, such as Europe/Paris or UTC")
	}
}

// validateAddress checks the address of a receiver of alerts. It never quotes the value, which may be secret.
func (s *source) validateAddress(path string, a Address) {
	if _, is := a.Variable(); is || a == "" {
		return
	}
	if err := CheckAddress(string(a)); err != nil {
		s.refuse(path, "is neither a URL nor $NAME", err.Error(),
			"write one such as https://alerts.example.org, or $ALERTS_URL for an environment variable")
	}
}

// CheckAddress says why a text is not the URL of a receiver of alerts. The error has no part of the text.
func CheckAddress(text string) error {
	u, err := url.Parse(text)
	switch {
	case strings.HasPrefix(text, "$") || strings.Contains(text, "${"):
		return errors.New("a variable has to be the whole value")
	case err != nil || strings.Contains(text, " "):
		return errors.New("it has characters that a URL cannot have there")
	case !slices.Contains([]string{"http", "https"}, u.Scheme):
		return errors.New("it does not begin with https:// or http://")
	case u.Hostname() == "":
		return errors.New("it names no host")
	}
	if port, err := strconv.ParseUint(u.Port(), 10, 16); u.Port() != "" && (err != nil || port == 0) {
		return errors.New("its port is not from 1 to 65535")
	}
	return nil
}

func (a Alerts) heartbeatWarning(warn func(path, what, why, hint string)) {
	if a.Heartbeat != "" && a.Webhook == "" && a.Alertmanager == "" {
		warn("maintenance.alerts", "has only a heartbeat",
			"it says that rounds run, and is also sent while the estate has problems",
			"add a webhook or an alertmanager, unless you watch the metrics or the exit code of maintain")
	}
}

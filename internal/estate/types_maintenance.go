package estate

import (
	"regexp"
	"slices"
	"strings"
	"time"
	_ "time/tzdata" // a container often has no zone files
)

// Maintenance says what bastide maintain may do. It only reports what it may not repair.
type Maintenance struct {
	Snapshots  bool    `yaml:"snapshots"`  // check the newest etcd snapshot, copy it to the replica, prune, and take one if they are late; on by default with backups
	Defragment bool    `yaml:"defragment"` // defragment etcd when that pays, and clear the alarm NOSPACE; on by default
	Repair     *Repair `yaml:"repair"`     // reboot and replace dead workers
	Window     *Window `yaml:"window"`     // when an upgrade may begin that the file already asks for
	Alerts     Alerts  `yaml:"alerts"`     // who hears of problems

	InCluster bool `yaml:"inCluster"` // up installs a pod that runs bastide maintain; on by default
	Pod       Pod  `yaml:"pod"`       // settings of that pod
}

// Pod says how bastide maintain runs in the cluster.
type Pod struct {
	Every string `yaml:"every"` // time between two rounds; by default 5m
	Image string `yaml:"image"` // an image whose entrypoint is bastide; by default up pushes its own binary
	Key   string `yaml:"key"`   // secret in Secret Manager with the pod's API key; by default ESTATE-maintain

	ReplicaKey *ReplicaKey `yaml:"replicaKey"` // lets the pod copy to store.replica, and delete there
}

// ReplicaKey is a key of the replica's store.
type ReplicaKey struct {
	Access string `yaml:"access" estate:"required,example=${REPLICA_ACCESS}"` // access key, as ${NAME} of secrets.values
	Secret string `yaml:"secret" estate:"required,example=${REPLICA_SECRET}"` // secret key, likewise
}

// Repair says when a dead worker is rebooted, when its volumes are freed, and when it is replaced.
type Repair struct {
	RebootAfter     string `yaml:"rebootAfter" estate:"default=15m"` // how long a worker is dead before it is rebooted
	ReleaseAfter    string `yaml:"releaseAfter"`                     // how long it is dead before it is powered off, so that its volumes can move; by default never
	ReplaceAfter    string `yaml:"replaceAfter"`                     // how long it is dead before it is replaced; by default never
	DeleteLocalData bool   `yaml:"deleteLocalData"`                  // also replace a worker that has local volumes, whose data is lost
}

// Reboot returns RebootAfter as a duration.
func (r Repair) Reboot() time.Duration {
	d, _ := time.ParseDuration(r.RebootAfter) // validation has checked it
	return d
}

// Release returns ReleaseAfter as a duration, or 0 if workers are never powered off.
func (r Repair) Release() time.Duration {
	d, _ := time.ParseDuration(r.ReleaseAfter) // validation has checked it
	return d
}

// Replace returns ReplaceAfter as a duration, or 0 if workers are never replaced.
func (r Repair) Replace() time.Duration {
	d, _ := time.ParseDuration(r.ReplaceAfter) // validation has checked it
	return d
}

// Window is the time of the week in which an upgrade may begin.
type Window struct {
	Days     []string `yaml:"days"`                                  // on which it opens, such as [sat, sun]; by default every day
	Start    string   `yaml:"start" estate:"required,example=03:00"` // when it opens, from 00:00 to 23:59
	Hours    int      `yaml:"hours" estate:"default=3"`              // how long it stays open
	TimeZone string   `yaml:"timeZone" estate:"default=UTC"`         // such as Europe/Paris
}

// weekdays are in the order of time.Weekday.
var weekdays = []string{"sun", "mon", "tue", "wed", "thu", "fri", "sat"}

// Open says whether the window is open.
func (w Window) Open(now time.Time) bool { return !w.Next(now).After(now) }

// Next is when the window opens next or, while it is open, when it opened. It has the window's time zone.
func (w Window) Next(now time.Time) time.Time {
	zone, _ := time.LoadLocation(w.TimeZone) // validation has checked the zone and the start
	start, _ := time.Parse("15:04", w.Start)
	year, month, today := now.In(zone).Date()
	// The clock can skip an hour, so a window of 24 hours can reach into the second day after its own.
	for day := time.Date(year, month, today-2, 0, 0, 0, 0, time.UTC); ; day = day.AddDate(0, 0, 1) {
		if len(w.Days) > 0 && !slices.Contains(w.Days, weekdays[day.Weekday()]) {
			continue
		}
		opens := time.Date(day.Year(), day.Month(), day.Day(), start.Hour(), start.Minute(), 0, 0, zone)
		if opens.Hour() != start.Hour() || opens.Minute() != start.Minute() {
			opens = nearestJump(opens) // the clock skips that time
		}
		if now.Before(opens.Add(time.Duration(w.Hours) * time.Hour)) {
			return opens
		}
	}
}

// nearestJump returns the moment nearest to a time at which its zone changes the clock, as for daylight saving
// time.
func nearestJump(at time.Time) time.Time {
	before, after := at.ZoneBounds()
	if after.IsZero() || at.Sub(before) < after.Sub(at) {
		return before
	}
	return after
}

// Alerts are the receivers of what bastide maintain finds.
type Alerts struct {
	Alertmanager Address `yaml:"alertmanager"` // URL of an Alertmanager, or $NAME of an environment variable that has it
	Webhook      Address `yaml:"webhook"`      // URL that gets each problem as JSON when it begins and ends, or $NAME
	Heartbeat    Address `yaml:"heartbeat"`    // URL that is called after each round whose alerts were delivered, or $NAME

	Chat string `yaml:"chat"` // slack, discord, teams or google-chat, if the webhook belongs to that chat
}

// Chats are the values of Alerts.Chat.
var Chats = []string{"slack", "discord", "teams", "google-chat"}

// Address is a URL, or $NAME of an environment variable that has one, because such URLs are often secret.
type Address string

var addressVariable = regexp.MustCompile(`^\$(?:([A-Za-z_][A-Za-z0-9_]*)|\{([A-Za-z_][A-Za-z0-9_]*)\})$`)

// Variable is the name of the environment variable, if the address is one.
func (a Address) Variable() (name string, is bool) {
	if !addressVariable.MatchString(string(a)) {
		return "", false
	}
	return strings.Trim(string(a), "${}"), true
}

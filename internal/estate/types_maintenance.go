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
	// Lets `maintain` check the newest etcd snapshot, copy it off-site, prune old ones, and take one if they are late.
	// Default: on with backups.
	Snapshots bool `yaml:"snapshots"`
	// Lets `maintain` defragment etcd, and clear the alarm `NOSPACE`. Default: `true`.
	Defragment bool `yaml:"defragment"`
	// Lets `maintain` reboot, power off and replace dead workers.
	Repair *Repair `yaml:"repair"`
	// The maintenance window. `maintain` starts an upgrade that the file asks for only while it is open.
	Window *Window `yaml:"window"`
	// Where `maintain` sends alerts. Each address is a URL, or a `$NAME` reference to an environment variable or secret
	// that contains the URL.
	Alerts Alerts `yaml:"alerts"`
	// Runs `maintain` in the cluster, in the maintenance pod. Default: `true`.
	InCluster bool `yaml:"inCluster"`
	// Settings of the maintenance pod.
	Pod Pod `yaml:"pod"`
}

// Pod says how bastide maintain runs in the cluster.
type Pod struct {
	// The interval between the pod's rounds, at most one hour. Default: `5m`.
	Every string `yaml:"every"`
	// A custom image whose entrypoint is bastide, with a tag or a digest. Default: the image that `up` pushes.
	Image string `yaml:"image"`
	// The Secret Manager secret that stores the pod's API key. Default: `NAME-maintain`.
	Key string `yaml:"key"`
	// The API key with which the pod writes to the off-site bucket, and deletes there.
	ReplicaKey *ReplicaKey `yaml:"replicaKey"`
}

// ReplicaKey is a key of the replica's store.
type ReplicaKey struct {
	// The access key, as a `${NAME}` reference to `secrets.values`.
	Access string `yaml:"access" estate:"required,example=${REPLICA_ACCESS}"`
	// The secret key, as a `${NAME}` reference to `secrets.values`.
	Secret string `yaml:"secret" estate:"required,example=${REPLICA_SECRET}"`
}

// Repair says when a dead worker is rebooted, when its volumes are freed, and when it is replaced.
type Repair struct {
	// How long a worker has to be dead before it is rebooted. With `releaseAfter`, Elastic Metal gets at least 15
	// minutes.
	RebootAfter string `yaml:"rebootAfter" estate:"default=15m"`
	// How long a worker has to be dead before it is powered off, so that its pods can move with their volumes. `init`
	// writes `10m` for two or more workers. Default: never.
	ReleaseAfter string `yaml:"releaseAfter"`
	// How long a worker has to be dead before it is replaced. Default: never.
	ReplaceAfter string `yaml:"replaceAfter"`
	// Replaces a worker even if it has local volumes, whose data is then lost.
	DeleteLocalData bool `yaml:"deleteLocalData"`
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
	// The days on which the window opens, such as `[sat, sun]`. Default: all.
	Days []string `yaml:"days"`
	// The time of day at which the window opens, such as `"03:00"`.
	Start string `yaml:"start" estate:"required,example=03:00"`
	// How many hours the window lasts.
	Hours int `yaml:"hours" estate:"default=3"`
	// The window's time zone, such as `Europe/Paris`.
	TimeZone string `yaml:"timeZone" estate:"default=UTC"`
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
	// The address of an Alertmanager.
	Alertmanager Address `yaml:"alertmanager"`
	// The address that receives each problem as JSON when it begins and ends.
	Webhook Address `yaml:"webhook"`
	// The address that is called after each round whose alerts were delivered.
	Heartbeat Address `yaml:"heartbeat"`
	// The chat service to which the webhook belongs, if any.
	Chat string `yaml:"chat"`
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

package estate

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"bastide/internal/outcome/advice"
)

// imageName is a repository with a tag, a digest or both.
var imageName = regexp.MustCompile(
	`^[A-Za-z0-9][A-Za-z0-9._-]*((:[0-9]+)?(/[a-z0-9][a-z0-9._-]*)+)?(:\w[\w.-]*|(:\w[\w.-]*)?@sha256:[0-9a-f]{64})$`)

func (s *source) validatePod(e *Estate) {
	const path = "maintenance.pod."
	p := e.Maintenance.Pod
	if d := p.Period(); d < time.Second || d > time.Hour {
		s.refuse(path+"every", quoted(p.Every)+" is not a time from 1s to 1h", "a problem stays unseen for that long",
			"write a number and s or m, such as 5m")
	}
	if p.Image != "" && !imageName.MatchString(p.Image) {
		s.refuse(path+"image", quoted(p.Image)+" is not an image with a tag or a digest",
			"the pod holds keys, so the file has to say which build it runs",
			"write one such as registry.example.org/bastide:v1.2.0, or remove the line")
	}
	s.validateKeyName(path+"key", p.Key)
	if r := e.Services.Registry; r != nil && r.Name == e.PodNamespace() {
		s.refuse("services.registry.name", "is the name of the namespace for maintenance.inCluster",
			"bastide deletes that one without a question", "choose another name")
	}
	switch {
	case !e.Maintenance.InCluster:
	case writes(s, podField):
		validatePodNeeds(s, e)
	default:
		deferProblems(s, e, MaintainName, func() { validatePodNeeds(s, e) })
	}
}

// validatePodNeeds checks what only a file with the maintenance pod has to have.
func validatePodNeeds(s *source, e *Estate) {
	const path = "maintenance.pod."
	if i := slices.Index(e.Store.Exclude, e.Name+"-"+MaintainName); i >= 0 {
		s.refuse(indexed("store.exclude", i), quoted(e.Store.Exclude[i])+" needs the estate's bucket",
			"bastide iam creates it for the maintenance pod", "remove it")
	}
	if e.Maintenance.Pod.ReplicaKey != nil && e.Store.Replica == nil {
		s.refuse(path+"replicaKey", "needs store.replica", "there is no store that it would open",
			"add the replica, or remove the key")
	}
	for program, secret := range e.KeySecrets() {
		if program != MaintainName && secret == e.KeySecrets()[MaintainName] {
			s.refuse(path+"key", quoted(secret)+" also has the key of "+program, "one would replace the other",
				"choose another name")
		}
	}
	for _, f := range e.Maintenance.secretFields() {
		s.validatePodSecret(e, f)
	}
}

// validatePodSecret never quotes a value, which may be the secret itself.
func (s *source) validatePodSecret(e *Estate, f secretField) {
	name, refers := f.value.Variable()
	_, declared := e.Secrets.Values[name]
	switch {
	case refers && !declared:
		s.refuse(f.path, "names "+name+", which secrets.values does not declare",
			"the pod of maintenance.inCluster does not have your environment variables",
			fmt.Sprintf("add `%s: {}` to secrets.values, and run `%s`", name,
				advice.Bastide("secrets", "set", advice.Env, name)))
	case !refers && strings.HasPrefix(f.path, "maintenance.pod."):
		s.refuse(f.path, "is not ${NAME}", "everyone can read the file",
			"declare a secret in secrets.values, and write ${NAME} here")
	}
}

// takesSecret says whether a field of the estate file can refer to a secret.
func takesSecret(path string) bool {
	all := Maintenance{Pod: Pod{ReplicaKey: &ReplicaKey{}}}.secretFields()
	return path == AuditPatchName+".token" || slices.ContainsFunc(all, func(f secretField) bool { return f.path == path })
}

func (e *Estate) podWarnings(warn func(path, what, why, hint string)) {
	m := e.Maintenance
	if !m.InCluster {
		return
	}
	if m.Alerts.Heartbeat == "" {
		warn(heartbeatField, "no heartbeat URL is set", "so nothing tells you if the cluster or its backups stop",
			"docs/upkeep.md shows how to set it")
	}
	if e.Store.Replica != nil && m.Pod.ReplicaKey == nil && (e.CopiesPoints() || m.Snapshots) {
		warn("maintenance.pod.replicaKey", "is missing",
			"the pod copies nothing to the replica, and cannot tell that copies are late",
			"run bastide maintain on a machine with the replica's key, or give the pod one")
	}
}

const heartbeatField = "maintenance.alerts.heartbeat"

// ConcernsOnlyReal reports whether a warning means nothing in a rehearsal, which needs no monitoring.
func (e *Estate) ConcernsOnlyReal(warning Problem) bool {
	return warning.Path == heartbeatField && e.Maintenance.Alerts.Heartbeat == ""
}

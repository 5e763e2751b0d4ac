package estate

import (
	"fmt"
	"slices"
	"strings"
)

// validate checks the estate without a connection or a file. Rules for single values come
// before those for several.
func (s *source) validate(e *Estate) {
	s.validateName(e)
	s.validateScaleway(&e.Scaleway)
	s.validateRecipients(e.Secrets.Recipients)
	s.validateSecretValues(e.Secrets.Values)
	s.validateBucketName("store.bucket", e.Store.Bucket, "")
	s.validateReplica(e)
	s.validateExclude(e)
	s.validateTalos(&e.Talos)
	s.validateVersions(e)
	s.validateKubernetes(&e.Kubernetes)
	s.validateEncryption(e)
	s.validateAuditWebhook(e)
	s.validateNetwork(e)
	vpcRules{s}.validateVPC(e)
	s.validateAdmin(&e.Admin)
	callerRules{s}.validateCaller(e)
	s.validateKubernetesRanges(e)
	s.validatePublicAPI(e)
	s.validatePeople(e)
	s.validateAPI(&e.API)
	s.validateControlPlane(e)
	s.validatePools(e)
	s.validateArches(e)
	s.validateFirstBoot(e)
	s.validateFrozen(e)
	s.validateAcknowledged(e.Acknowledged)
	s.validateEdge(e)
	s.validatePostgres(e.Services.Postgres)
	s.validateServices(e)
	s.validateHosts(e)
	s.validateTenants(e)
	s.validateAddons(e)
	s.validateGitOps(e.GitOps)
	s.validateBackup(e.Backup)
	s.validateCopies(e)
	s.doubtBackup(e)
	s.validateBackupChecks(e)
	s.validateHealthChecks(e.HealthChecks)
	s.validateMaintenance(e.Maintenance)
	s.validatePod(e)
	s.refuseBare()
	s.validateRoom(e)
	s.validatePatches(e)
	validateTenantLogins(s, e)
}

// oneOf refuses a value that is not in the list.
func (s *source) oneOf(path, value string, known []string, why string) {
	if value == "" || slices.Contains(known, value) {
		return
	}
	s.refuse(path, quoted(value)+" is not known", why, suggest(value, known, "write "+oneOfText(known)))
}

func oneOfText(known []string) string {
	if len(known) == 1 {
		return known[0]
	}
	return "one of " + strings.Join(known, ", ")
}

// sameNames refuses a name that an earlier element of the list has.
func sameNames[T any](s *source, path string, items []T, name func(T) string, why, hint string) {
	first := map[string]int{}
	for i, item := range items {
		if at, twice := first[name(item)]; twice && name(item) != "" {
			s.refuse(indexed(path, i)+".name", fmt.Sprintf("%q is also the name of %s", brief(name(item)), indexed(path, at)), why, hint)
			continue
		}
		first[name(item)] = i
	}
}

// noRepeat refuses an element that the list already holds.
func (s *source) noRepeat(path string, values []string) {
	first := map[string]int{}
	for i, v := range values {
		if at, twice := first[v]; twice && v != "" {
			s.refuse(indexed(path, i), "repeats "+indexed(path, at), "each counts once", "remove one of the two")
			continue
		}
		first[v] = i
	}
}

// between refuses a number out of bounds.
func (s *source) between(path string, n, least, most int, why, hint string) {
	if n < least || n > most {
		s.refuse(path, fmt.Sprintf("is %d", n), why, hint)
	}
}

// short refuses a text that is too long for its place.
func (s *source) short(path, text string, most int, place string) {
	if n := len([]rune(text)); n > most {
		s.refuse(path, fmt.Sprintf("has %d characters", n), fmt.Sprintf("%s has at most %d", place, most), "shorten it")
	}
}

// noEmpty refuses empty elements of a list of texts.
func (s *source) noEmpty(path string, values []string, example string) {
	for i, v := range values {
		if v == "" {
			s.refuse(indexed(path, i), "is empty", "an empty element names nothing", "write "+example+", or remove the element")
		}
	}
}

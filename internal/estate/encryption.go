package estate

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"bastide/internal/outcome/advice"
)

var resourceName = regexp.MustCompile(`^[a-z][a-z0-9-]*(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$`)

// coreResources are the stored resources without a group that can be encrypted.
var coreResources = strings.Fields(
	`configmaps endpoints events limitranges nodes persistentvolumeclaims persistentvolumes pods podtemplates
	replicationcontrollers resourcequotas secrets serviceaccounts services`)

func (s *source) validateEncryption(e *Estate) {
	const path = "kubernetes.encryption"
	if e.Kubernetes.Encryption == nil {
		return
	}
	if m, known := MinorOf(e.Talos.Version); known && !m.Documents {
		s.refuse(path, "needs Talos 1.14", "earlier versions encrypt Secrets, and have no setting for it",
			fmt.Sprintf("remove it, upgrade with `%s`, and then add it",
				advice.Bastide("upgrade", advice.Env, "--to", ProvenTalos().Newest)))
	}
	names := e.Kubernetes.Encryption.Resources
	for i, name := range names {
		here := indexed(path+".resources", i)
		_, group, grouped := strings.Cut(name, ".")
		switch {
		case name == "namespaces" || name == "leases.coordination.k8s.io":
			s.refuse(here, name+" cannot be encrypted",
				"bastide reads them in a snapshot, to tell its cluster and its age", "remove it")
		case !resourceName.MatchString(name):
			s.refuse(here, quoted(name)+" is not one resource",
				"each is named in the plural and in lower case, without wildcards",
				fmt.Sprintf("write it as `%s` does", advice.Kubectl("api-resources", "-o", "name")))
		case group == "extensions" || group == "events.k8s.io":
			s.refuse(here, "has the group "+group, "Kubernetes stores nothing under it, and the API server would not start",
				"write events, or the resource's present group")
		case !grouped && !slices.Contains(coreResources, name):
			s.refuse(here, quoted(name)+" is not a resource of Kubernetes's core group", "nothing would be encrypted",
				suggest(name, coreResources, "add its group, such as deployments.apps"))
		}
	}
	s.noRepeat(path+".resources", names)
}

package estate

import "regexp"

// balancerPrefix leaves room for the UID of a Service in the name of a load balancer.
var balancerPrefix = regexp.MustCompile(`^[A-Za-z0-9_.-]{1,100}$`)

// validateKeyName checks a field that names a secret in Secret Manager.
func (s *source) validateKeyName(path, name string) {
	if name != "" && !secretPart.MatchString(name) {
		s.refuse(path, quoted(name)+" is not the name of a secret",
			"Scaleway allows "+secretLetters+", and bastide looks for it without a path",
			"write only its name, such as staging-key")
	}
}

// validateKeys checks the settings of the programs that call Scaleway's API.
func (s *source) validateKeys(e *Estate) {
	s.validateKeyName("addons.cloudController.key", e.Addons.CloudController.Key)
	s.validateKeyName("addons.storage.key", e.Addons.Storage.Key)
	validateKeepDeleted(s, e.Addons.Storage)
	if e.Backup != nil {
		s.validateKeyName("backup.etcd.key", e.Backup.Etcd.Key)
	}
	s.validateSecretsKey(e)
	if p := e.Addons.CloudController.Prefix; p != "" && !balancerPrefix.MatchString(p) {
		s.refuse("addons.cloudController.prefix", quoted(p)+" cannot begin a name",
			"load balancers of Services are named after it",
			"write at most 100 letters, digits, dots, dashes and underscores")
	}
}

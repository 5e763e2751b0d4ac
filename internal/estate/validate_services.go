package estate

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// OwnTags is the prefix of the tags by which bastide finds its resources.
const OwnTags = "bastide:"

// SecretsOfBastide is the folder in Secret Manager for bastide's own secrets.
const SecretsOfBastide = "bastide"

var (
	edgeAddresses = []string{"none", "reserved"}
	// secretTypes are those of Secret Manager's API.
	secretTypes = []string{"opaque", "certificate", "key_value", "basic_credentials", "database_credentials", "ssh_key"}
	// registryName is a part of an address, rg.REGION.scw.cloud/NAME.
	registryName = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{2,48}[a-z0-9]$`)
	secretPart   = regexp.MustCompile(`^\w([\w.-]{0,253}\w)?$`)
)

func (s *source) validateServices(e *Estate) {
	s.oneOf("network.edgeAddress", e.Network.EdgeAddress, edgeAddresses, "bastide either reserves the address or leaves it to the cluster")
	s.validateBuckets(e.Services.Buckets, e.BucketName())
	if r := e.Services.Registry; r != nil {
		s.validateRegistry("services.registry", r)
	}
	s.validateSecrets("services.secrets", e.Services.Secrets)
	if e.DNS != nil {
		s.validateDNS(e)
	}
}

func (s *source) validateRegistry(path string, r *Registry) {
	if r.Name != "" && !registryName.MatchString(r.Name) {
		s.refuse(path+".name", quoted(r.Name)+" cannot be a namespace's name", "it becomes part of the images' names",
			"write 4 to 50 lower-case letters, digits and dashes, with a letter or digit at both ends")
	}
	if strings.Contains(r.Description, OwnTags) {
		s.refuse(path+".description", "holds "+OwnTags, "namespaces have no tags, so bastide marks them in the description",
			"leave that word out")
	}
}

func (s *source) validateSecrets(path string, secrets []SecretContainer) {
	for i, c := range secrets {
		here := indexed(path, i)
		s.validateSecretName(here+".name", c.Name)
		s.oneOf(here+".type", c.Type, secretTypes, "Secret Manager has these types: "+strings.Join(secretTypes, ", "))
		s.validateTags(here+".tags", c.Tags)
	}
	sameNames(s, path, secrets, func(c SecretContainer) string { return c.Name }, "a secret is found by its path and name",
		"choose another name")
}

const secretLetters = "letters, digits, underscores and, inside, dots and dashes"

func (s *source) validateSecretName(path, name string) {
	if name == "" {
		return
	}
	parts := strings.Split(name, "/")
	for _, part := range parts {
		if !secretPart.MatchString(part) {
			s.refuse(path, quoted(name)+" cannot be a secret's name",
				"folders and name are "+secretLetters+", with one slash between",
				"write a value like app/session-key, without a slash at the beginning or end")
			return
		}
	}
	if len(parts) > 1 && strings.EqualFold(parts[0], SecretsOfBastide) {
		s.refuse(path, "is in /"+parts[0], "bastide keeps its own secrets there, such as database passwords", "choose another folder")
	}
}

// validateTags refuses tags that would pass for bastide's own.
func (s *source) validateTags(path string, tags []string) {
	s.noEmpty(path, tags, "a tag")
	s.noRepeat(path, tags)
	for i, t := range tags {
		if strings.HasPrefix(t, OwnTags) {
			s.refuse(indexed(path, i), fmt.Sprintf("%q begins with %s", brief(t), OwnTags), "bastide uses such tags itself", "choose another tag")
		}
	}
}

// unknownWord refuses one element of a list that may hold only known words.
func (s *source) unknownWord(path string, values, known []string, why string) {
	for i, v := range values {
		if !slices.Contains(known, v) {
			s.refuse(indexed(path, i), quoted(v)+" is not known", why, "write "+oneOfText(known))
		}
	}
}

package identity

import (
	"testing"

	"bastide/internal/estate"
)

func TestKeysInSecrets(t *testing.T) {
	const ssh, https = "git@github.com:example/platform.git", "https://github.com/example/platform"
	for _, c := range []struct{ program, repository, text, access, key string }{
		{estate.StorageName, ssh, `{"access_key":"SCW1","secret_key":"s","other":1}`, "SCW1", "s"},
		{estate.StorageName, ssh, `{"username":"me","password":"p"}`, "", ""},
		{estate.StorageName, ssh, `{"secret_key":"s"}`, "", ""},
		{estate.StorageName, ssh, `SCW1 s`, "", ""},
		{estate.ArgoCDName, https, `{"username":"me","password":"p"}`, "me", "p"},
		{estate.ArgoCDName, https, `{"access_key":"SCW1","secret_key":"s"}`, "", ""},
		{estate.ArgoCDName, https, "-----BEGIN KEY", "", ""},
		{estate.ArgoCDName, ssh, "-----BEGIN KEY", "", "-----BEGIN KEY"},
		{estate.ArgoCDName, ssh, `{"username":"me","password":"p"}`, "", ""},
	} {
		cloud := &Client{estate: &estate.Estate{GitOps: &estate.GitOps{Repository: c.repository}}}
		k := cloud.keyIn(c.program, []byte(c.text))
		if k.Access.Reveal() != c.access || k.Secret.Reveal() != c.key {
			t.Errorf("%s: %s: %q, %q", c.program, c.text, k.Access.Reveal(), k.Secret.Reveal())
		}
	}
}

package vault

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"testing"

	talosx509 "github.com/siderolabs/crypto/x509"

	"bastide/internal/outcome"
)

// machineSecrets is a bundle as that attribute of talos_machine_secrets, in JSON.
func machineSecrets(b *Bundle) string {
	m, text := b.machine, base64.StdEncoding.EncodeToString
	pair := func(p *talosx509.PEMEncodedCertificateAndKey) string {
		return fmt.Sprintf(`{"cert":%q,"key":%q}`, text(p.Crt), text(p.Key))
	}
	return fmt.Sprintf(`{"certs":{"etcd":%s,"k8s":%s,"k8s_aggregator":%s,"k8s_serviceaccount":{"key":%q},"os":%s},"cluster":{"id":%q,"secret":%q},`+
		`"secrets":{"aescbc_encryption_secret":null,"bootstrap_token":%q,"secretbox_encryption_secret":%q},"trustdinfo":{"token":%q}}`,
		pair(m.Certs.Etcd), pair(m.Certs.K8s), pair(m.Certs.K8sAggregator), text(m.Certs.K8sServiceAccount.Key), pair(m.Certs.OS),
		m.Cluster.ID, m.Cluster.Secret, m.Secrets.BootstrapToken, m.Secrets.SecretboxEncryptionSecret, m.TrustdInfo.Token)
}

// yamlencode writes as that function of OpenTofu: in blocks, with quoted keys.
func yamlencode(t *testing.T, text, indent string) (out string) {
	t.Helper()
	var fields map[string]json.RawMessage
	if err := json.Unmarshal([]byte(text), &fields); err != nil {
		t.Fatal(err)
	}
	for key, value := range fields {
		if value[0] == '{' {
			out += fmt.Sprintf("%s%q:\n%s", indent, key, yamlencode(t, string(value), indent+"  "))
		} else {
			out += fmt.Sprintf("%s%q: %s\n", indent, key, value)
		}
	}
	return out
}

func TestImportTakesTheFormsThatPeopleHave(t *testing.T) {
	b, err := first()
	if err != nil {
		t.Fatal(err)
	}
	other, err := second()
	if err != nil {
		t.Fatal(err)
	}
	own, _ := b.encode()
	secrets := machineSecrets(b)
	const types = `["object",{"certs":["object",{}],"trustdinfo":["object",{"token":"string"}]}]`
	for name, c := range map[string]struct{ text, want string }{
		"a separator at the end":    {string(own) + "---\n", ""},
		"separators and comments":   {"---\n# staging\n---\n" + string(own) + "---\n# end\n...\n", ""},
		"tofu output -json NAME":    {secrets, ""},
		"yamlencode":                {yamlencode(t, secrets, ""), ""},
		"an output of yamlencode":   {strconv.Quote(yamlencode(t, secrets, "")), ""},
		"tofu output -json":         {`{"ip":{"value":"192.0.2.1"},"talos":{"sensitive":true,"type":` + types + `,"value":` + secrets + `}}`, ""},
		"the whole resource":        {`{"client_configuration":{"client_key":"a"},"id":"machine_secrets","machine_secrets":` + secrets + `}`, ""},
		"a state, which repeats it": {`{"version":4,"resources":[{"machine_secrets":` + secrets + `},{"machine_secrets":` + secrets + `}]}`, ""},
		"tofu show -json":           {`{"values":` + secrets + `,"sensitive_values":{"certs":{},"trustdinfo":{"token":true}}}`, ""},
		"two clusters":              {`{"a":` + secrets + `,"b":` + machineSecrets(other) + `}`, "2 different bundles"},
		"both spellings of a key":   {strings.Replace(secrets, `"cert":`, `"crt":"YQ==","cert":`, 1), "is not a usable secrets bundle"},
		"a key that no bundle has":  {strings.Replace(secrets, `"k8s_aggregator"`, `"k8s_other"`, 1), `has no key "k8s_other"`},
		"tofu output, which is HCL": {"talos = <sensitive>\n", "`tofu output -json`"},
		"SOPS": {
			"cluster:\n  id: ENC[AES256_GCM,data:YQ==,type:str]\nsops:\n  version: 3.9.0\n", "`sops -d 'my secrets.yaml' | bastide secrets import ENV -`",
		},
		"age":                         {"age-encryption.org/v1\n\xff", "`age -d -i KEY 'my secrets.yaml' | bastide"},
		"the configuration of a node": {"version: v1alpha1\nmachine: {}\n", "--from-controlplane-config 'my secrets.yaml'"},
	} {
		file, keys := person(t)
		_, err := file.Import("my secrets.yaml", strings.NewReader(c.text), now)
		if c.want != "" {
			if outcome.CodeOf(err) != outcome.Refused || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%s: got %v, want %q", name, err, c.want)
			}
			continue
		}
		loaded, again := file.Load(keys, now)
		if err != nil || again != nil {
			t.Errorf("%s: %v, %v", name, err, again)
		} else if text, _ := loaded.encode(); string(text) != string(own) {
			t.Errorf("%s: it is another bundle: %v", name, Differences(b, loaded))
		}
	}
}

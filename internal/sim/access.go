package sim

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"bastide/internal/sim/fabric"
	"bastide/internal/sim/factory"
)

// Access is how clients reach a running region. It is saved in the region's folder for
// other processes.
type Access struct {
	URL       string `json:"url"`
	S3        string `json:"s3"`        // object storage, addressed by path
	Factory   string `json:"factory"`   // the Image Factory
	Registry  string `json:"registry"`  // the container registry
	RescueSSH int    `json:"rescueSSH"` // the port of rescue systems
	Charts    string `json:"charts"`    // all repositories of Helm charts
	Proxy     string `json:"proxy"`     // leads HTTPS clients of the real names into the region
	Roots     string `json:"roots"`     // file with the certificates that they trust then
	PID       int    `json:"pid"`
	AccessKey string `json:"accessKey"`
	SecretKey string `json:"secretKey"`
	Project   string `json:"project"`
	Region    string `json:"region"`
	Zone      string `json:"zone"`
	// Network is the network namespace with the public addresses, if the nodes are real.
	Network string `json:"network,omitempty"`
	// Elsewhere is the store of another provider and its secret key, if there is one.
	Elsewhere       string `json:"elsewhere,omitempty"`
	ElsewhereSecret string `json:"elsewhereSecret,omitempty"`
}

// FactoryVariable names the environment variable with the Image Factory's
// address.
const FactoryVariable = "BASTIDE_FACTORY_URL"

// RescueVariable names the environment variable with the SSH port of rescue systems.
const RescueVariable = "BASTIDE_RESCUE_PORT"

const accessFile = "region.json"

// AccessKey is the simulated region's access key; it has the form that clients
// check for.
const AccessKey = "SCWBASTIDEREHEARSAL0"

func (a Access) write(dir string) error {
	data, err := json.MarshalIndent(a, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, accessFile), append(data, '\n'), 0o600)
}

// ReadAccess finds the region that runs in dir.
func ReadAccess(dir string) (Access, error) {
	var a Access
	data, err := os.ReadFile(filepath.Join(dir, accessFile))
	if err != nil {
		return a, err
	}
	if err := json.Unmarshal(data, &a); err != nil {
		return a, fmt.Errorf("%s: %w", filepath.Join(dir, accessFile), err)
	}
	return a, nil
}

// Environ lists the variables that point the Scaleway SDK, scw and the OpenTofu provider
// to the region, and bastide to its Image Factory, registry, charts, rescue systems and store elsewhere.
func (a Access) Environ() []string {
	out := []string{
		"SCW_API_URL=" + a.URL,
		"SCW_S3_ENDPOINT=" + a.S3,
		FactoryVariable + "=" + a.Factory,
		"BASTIDE_KUBERNETES_RELEASES_URL=" + a.Factory + factory.KubernetesPath,
		RegistryVariable + "=" + a.Registry,
		ChartsVariable + "=" + a.Charts,
		RescueVariable + "=" + strconv.Itoa(a.RescueSSH),
		"SCW_S3_USE_PATH_STYLE=true",
		"SCW_ACCESS_KEY=" + a.AccessKey,
		"SCW_SECRET_KEY=" + a.SecretKey,
		"SCW_DEFAULT_PROJECT_ID=" + a.Project,
		"SCW_DEFAULT_ORGANIZATION_ID=" + a.Project,
		"SCW_DEFAULT_REGION=" + a.Region,
		"SCW_DEFAULT_ZONE=" + a.Zone,
		"SCW_DISABLE_CHECK_VERSION=true", // scw asks GitHub for its newest release otherwise
	}
	if a.Network != "" {
		out = append(out, NetworkVariable+"="+a.Network)
	}
	if a.Elsewhere != "" {
		out = append(out, "BASTIDE_REPLICA_ENDPOINT="+a.Elsewhere, "BASTIDE_REPLICA_ACCESS_KEY="+elsewhereKey, "BASTIDE_REPLICA_SECRET_KEY="+a.ElsewhereSecret)
	}
	return out
}

// podEnviron is the part of Environ that bastide's own pod gets: addresses, and no keys or defaults.
func (a Access) podEnviron() []string {
	return slices.DeleteFunc(a.Environ(), func(pair string) bool {
		name, _, _ := strings.Cut(pair, "=")
		return !slices.Contains([]string{"SCW_API_URL", "SCW_S3_ENDPOINT", "SCW_S3_USE_PATH_STYLE", FactoryVariable,
			RegistryVariable, "BASTIDE_KUBERNETES_RELEASES_URL", "BASTIDE_REPLICA_ENDPOINT"}, name)
	})
}

// Shell is Environ and the proxy for clients that insist on Scaleway's real names. It
// changes how every program in the shell uses HTTPS, so bastide's own children do without
// it. Names without a value are to be unset.
func (a Access) Shell() []string {
	// Other hosts that a shell needs: those of tofu init and git.
	direct := "localhost,127.0.0.1,127.0.0.0/8,registry.opentofu.org,registry.terraform.io,releases.hashicorp.com,github.com,githubusercontent.com"
	if a.Network != "" {
		direct += "," + fabric.Routed.String()
	}
	return append(a.Environ(),
		"HTTPS_PROXY="+a.Proxy, "https_proxy="+a.Proxy, "NO_PROXY="+direct, "no_proxy="+direct,
		"SSL_CERT_FILE="+a.Roots, "CURL_CA_BUNDLE="+a.Roots, "REQUESTS_CA_BUNDLE="+a.Roots,
		"AWS_CA_BUNDLE", // the OpenTofu provider's S3 client does not start with it
	)
}

// Alive says whether the region's process exists.
func (a Access) Alive() bool { return a.PID > 0 && syscall.Kill(a.PID, 0) == nil }

// Public is what may be printed: everything but the secret keys.
func (a Access) Public() Access {
	a.SecretKey = "***"
	if a.ElsewhereSecret != "" {
		a.ElsewhereSecret = "***"
	}
	return a
}

// DefaultDir is the default folder of sim serve and sim env: one for each user, in a
// folder that other users cannot write to if there is one.
func DefaultDir() string {
	if dir := os.Getenv("XDG_RUNTIME_DIR"); dir != "" {
		return filepath.Join(dir, "bastide-sim")
	}
	return filepath.Join(os.TempDir(), fmt.Sprintf("bastide-sim-%d", os.Getuid()))
}

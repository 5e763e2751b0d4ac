package tofu

import (
	"fmt"
	"strings"

	"bastide/internal/outcome/shell"
)

// Rest says what an export lacks, and how to get it. It is both plain text and Markdown.
func (c Configuration) Rest(dir string) string {
	var out strings.Builder
	out.WriteString("These resources are not exported, and stay as they are:\n\n")
	for _, o := range c.Omitted {
		fmt.Fprintf(&out, "- %s %q: %s\n", o.Kind, o.Name, o.Why)
	}
	fmt.Fprintf(&out, `
Load balancers of Services and volumes of pods stay with the cluster. The values of
secrets stay in Secret Manager, and the cluster's API keys in IAM.

Talos and Kubernetes are not exported. These commands print what you need of them;
run them where you ran the export. Their output is secret, so keep it out of git:

    # the configuration that a node runs; tofu output nodes shows the addresses
    bastide talosctl %[1]s -n ADDRESS get machineconfig v1alpha1 -o jsonpath='{.spec}'
    # the cluster's secrets, for talosctl gen config --with-secrets
    KEY=%[1]s/age.key; age -d -i "${BASTIDE_AGE_IDENTITY:-$KEY}" %[1]s/secrets.age
    # the objects of the add-ons
    bastide render addons %[1]s --show-secrets
    # an admin's credentials
    bastide talosconfig %[1]s
    bastide kubeconfig %[1]s
`, shell.Path(dir))
	return out.String()
}

func (c Configuration) readme(name, env string) string {
	return fmt.Sprintf(`# %s

bastide exported the Scaleway resources of this estate. To take them over:

    tofu init
    tofu plan    # %d to import, 0 to add, 0 to change, 0 to destroy
    tofu apply

If the plan changes anything, correct the configuration before you apply it.
After that, delete imports*.tf and apply once more.

The resources keep their tags, so bastide still sees them. Let only one of the two
programs change the estate, because each undoes the changes of the other.

OpenTofu does not ask etcd before it stops a server. Change one node at a time.

## What is not here

%s`, name, c.Resources, c.Rest(env))
}

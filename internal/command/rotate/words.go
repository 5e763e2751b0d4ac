package rotate

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/vault"
)

// forecast is the plan of a whole rotation, with all that it disturbs.
func forecast(e *estate.Estate, have *vault.Bundle) string {
	alone := e.ControlPlane.Count == 1
	older := !e.Talos.Documents()
	reboots := 3 // etcd reads whom it trusts when it starts, and Talos restarts it only with the node
	if alone {
		reboots--
	}
	if older {
		reboots++ // for the file with both keys for tokens
	}
	head := "this replaces all authorities, keys and tokens in " + vault.FileName +
		", with a snapshot before and after:"
	if have.Whole() {
		head = "this continues to replace all secrets, at " + position(wholeOrder(e, have.Stage()), have.Stage()) +
			". In all steps together:"
	}
	lines := []string{head, "only these keys open the new secrets: " + strings.Join(e.Recipients(), ", ")}
	lines = append(lines,
		"until step 5, the old secrets can read the new ones from the nodes; "+
			"so if a person has left, first delete their SSH key and their API keys")
	if alone {
		lines = append(lines,
			fmt.Sprintf(
				"outage: the only control plane node reboots %d times, and its API server restarts in between; "+
					"Kubernetes does not answer meanwhile", reboots))
	} else {
		lines = append(lines,
			fmt.Sprintf("each control plane node reboots %d times, one after the other; the others go on serving", reboots))
	}
	if older {
		lines = append(lines,
			"each worker is drained and reboots once, because Talos before 1.14 takes a new join token only then")
	}
	lines = append(lines,
		"if you stop in step 5, continue within hours: a worker with the old join token cannot renew its certificate")
	lines = append(lines, "kube-system and the add-ons restart; upgrade hooks of charts run again",
		"outage: from step 2 on, a pod that calls the Kubernetes API may fail until it restarts, "+
			"because Talos gives pods only one authority")
	return strings.Join(lines, "\n  - ")
}

// leftToReplace names the secrets outside the bundle that an admin could read, each with what to do.
func leftToReplace(e *estate.Estate, charts, tokens []string) []string {
	newKey := func(program string) advice.Command { return advice.Bastide("iam", advice.Env, program, "--new-key") }
	out := []string{fmt.Sprintf("the API keys of Scaleway that the person had or could read: "+
		"`%s` and `%s` print the commands; delete the old keys", newKey("bastide"), newKey("ci"))}
	add := func(names []string, text string) {
		if len(names) > 0 {
			out = append(out, fmt.Sprintf(text, strings.Join(names, ", ")))
		}
	}
	keys := e.KeySecrets()
	for _, program := range slices.Sorted(maps.Keys(keys)) {
		if program == estate.ArgoCDName {
			out = append(out, "the credentials of the git repository: write new ones into "+keys[program]+" in Secret Manager")
		} else {
			out = append(out, fmt.Sprintf("the API key of %s: run `%s`; after up, delete the old key",
				program, newKey(program).With(advice.Pipe, "sh")))
		}
	}
	if db := e.Services.Postgres; db != nil {
		var users []string
		for _, u := range db.Users {
			users = append(users, u.Name)
		}
		add(users, "the passwords of the database users %s: raise their passwordVersion in the file")
	}
	for _, name := range slices.Sorted(maps.Keys(e.Secrets.Values)) {
		if at := e.Secrets.Values[name].SecretManager; at != "" {
			out = append(out, "the value "+name+": write a new version of "+at+" in Secret Manager")
		} else {
			out = append(out, fmt.Sprintf("the value %s: run `%s`", name, advice.Bastide("secrets", "set", advice.Env, name)))
		}
	}
	var containers []string
	for _, c := range e.Services.Secrets {
		containers = append(containers, c.Name)
	}
	add(containers, "the secrets %s in Secret Manager")
	if r := e.Store.Replica; r != nil {
		out = append(out, "the key of the replica "+r.Bucket+", in BASTIDE_REPLICA_ACCESS_KEY and BASTIDE_REPLICA_SECRET_KEY")
	}
	add(charts,
		"the passwords and keys that the charts %s made: data may depend on them, so they stayed; "+
			"delete their Secrets for new ones")
	add(tokens,
		"the tokens in the Secrets %s, which the old secrets could still read: create these Secrets under other names, "+
			"and delete the old ones")
	return append(out, "what your own Secrets hold, the private keys of certificates too")
}

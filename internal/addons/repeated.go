package addons

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/outcome"
)

// entry is an item of a list in a pod's spec.
type entry = map[string]any

// dropRepeated removes the entries of a pod's lists that change nothing. Kubernetes accepts a repeated variable or port
// from Helm 3 and from kubectl apply, but server-side apply refuses it. place names the object's file or chart.
func dropRepeated(place string, o *kube.Object) error {
	path, makesPods := podTemplates[object.RefOf(o).GroupKind().String()]
	value, _, _ := unstructured.NestedFieldNoCopy(o.Object, append(slices.Clone(path), "spec")...)
	pod, _ := value.(entry)
	if !makesPods || pod == nil {
		return nil
	}

	dropEntries(pod, "imagePullSecrets", func(e entry, _, later []entry) bool { return hasSame(later, e, "name") })
	mergeHostAliases(pod)
	for _, c := range slices.Concat(entriesOf(pod, "initContainers"), entriesOf(pod, "containers")) {
		dropEntries(c, "ports", isRepeatedPort)
		dropEntries(c, "env", isOverridden)

		if err := refuseRepeated(fmt.Sprintf("%s: %s", place, object.RefOf(o)), c); err != nil {
			return err
		}
	}
	return nil
}

// refuseRepeated refuses a container with repeated entries that all have an effect.
func refuseRepeated(place string, container entry) error {
	for variables := entriesOf(container, "env"); len(variables) > 0; variables = variables[1:] {
		if hasSame(variables[1:], variables[0], "name") {
			name := fmt.Sprint(variables[0]["name"])
			return outcome.Refuse(place+" sets the variable "+name+" twice",
				"server-side apply allows each name once, and $("+name+") or an optional reference needs the earlier value",
				"give the variable its whole value in one entry")
		}
	}

	for ports := entriesOf(container, "ports"); len(ports) > 0; ports = ports[1:] {
		if slices.ContainsFunc(ports[1:], func(other entry) bool {
			return other["containerPort"] == ports[0]["containerPort"] && protocolOf(other) == protocolOf(ports[0])
		}) {
			return outcome.Refuse(fmt.Sprint(place, " has two entries for the port ", ports[0]["containerPort"]),
				"server-side apply allows each port once, and a Service or a probe may need either name",
				"remove one entry, and refer to the port by its number")
		}
	}
	return nil
}

// isOptional reports whether the kubelet skips a variable if its Secret or ConfigMap lacks the key.
func isOptional(variable entry) bool {
	from, _ := variable["valueFrom"].(entry)
	for _, source := range from {
		if reference, _ := source.(entry); reference["optional"] == true {
			return true
		}
	}
	return false
}

// isOverridden reports whether no variable reads a variable before a later entry replaces it, or whether it only
// repeats the entry that counts at its place.
func isOverridden(e entry, earlier, later []entry) bool {
	for _, before := range slices.Backward(earlier) {
		if before["name"] == e["name"] && reflect.DeepEqual(before, e) && !refersToVariable(e, "") {
			return true
		} else if before["name"] == e["name"] {
			break
		}
	}

	for _, next := range later {
		if refersToVariable(next, fmt.Sprint(e["name"], ")")) {
			return false
		}
		if next["name"] == e["name"] && !isOptional(next) {
			return true
		}
	}
	return false
}

// refersToVariable reports whether the value of a variable has a reference that begins with a text.
func refersToVariable(e entry, beginning string) bool {
	value, _ := e["value"].(string)
	return strings.Contains(strings.ReplaceAll(value, "$$", ""), "$("+beginning)
}

// isRepeatedPort reports whether another port has the same number and protocol, and all else that this one has.
func isRepeatedPort(e entry, earlier, later []entry) bool {
	return slices.ContainsFunc(slices.Concat(earlier, later), func(other entry) bool {
		for key, value := range e {
			if key != "protocol" && !reflect.DeepEqual(other[key], value) {
				return false
			}
		}
		return protocolOf(e) == protocolOf(other)
	})
}

func protocolOf(port entry) string {
	if protocol, _ := port["protocol"].(string); protocol != "" {
		return protocol
	}
	return "TCP"
}

// mergeHostAliases gives each address one entry with all of its names.
func mergeHostAliases(pod entry) {
	dropEntries(pod, "hostAliases", func(e entry, earlier, _ []entry) bool {
		i := slices.IndexFunc(earlier, func(first entry) bool { return first["ip"] == e["ip"] })
		if i >= 0 {
			names, _ := earlier[i]["hostnames"].([]any)
			more, _ := e["hostnames"].([]any)
			earlier[i]["hostnames"] = slices.Concat(names, more)
		}
		return i >= 0
	})
}

func hasSame(all []entry, e entry, key string) bool {
	return slices.ContainsFunc(all, func(other entry) bool { return other[key] == e[key] })
}

// entriesOf returns the maps in a list.
func entriesOf(parent entry, list string) (all []entry) {
	items, _ := parent[list].([]any)
	for _, item := range items {
		if e, isMap := item.(entry); isMap {
			all = append(all, e)
		}
	}
	return all
}

// dropEntries removes entries from a list. drop gets the earlier entries that are kept, and all later ones.
func dropEntries(parent entry, list string, drop func(e entry, earlier, later []entry) bool) {
	all := entriesOf(parent, list)
	var kept []entry
	var items []any
	for i, e := range all {
		if !drop(e, kept, all[i+1:]) {
			kept = append(kept, e)
			items = append(items, e)
		}
	}

	if len(kept) < len(all) {
		parent[list] = items
	}
}

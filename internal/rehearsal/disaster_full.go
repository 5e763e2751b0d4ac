package rehearsal

import (
	"go.yaml.in/yaml/v4"

	"bastide/internal/outcome"
)

// etcdFull starts with the smallest quota, so that there is a larger one for every file.
var etcdFull = Disaster{Name: "etcd-full",
	Story: "etcd reaches its quota, first with deleted data and then with live data", Acts: []Act{
		{Title: "up creates the estate", Quota: "512MiB", Before: withoutPod, Args: up, Faults: `
events: [{node: $1, event: etcd-scale, params: {factor: 16}}]`},
		{Title: "up advises a defragmentation", Write: true, Args: up, Want: outcome.Refused,
			Says: "bastide etcd defrag", Faults: `
events: [{node: $1, event: etcd-full, params: {deleted: true}}]`},
		{Title: "the defragmentation clears the alarm", Args: []string{"etcd", "defrag", "$ENV", "--yes"}}, well,
		{Title: "a full etcd still gives a snapshot", Args: []string{"etcd", "snapshot", "$ENV"}, Faults: `
events: [{node: $1, event: etcd-full}]`},
		{Title: "up advises a larger quota", Args: up, Want: outcome.Refused, Says: "kubernetes.etcd.quota: 1GiB"},
		{Title: "up applies it and clears the alarm", Quota: "1GiB", Args: up},
		{Title: "the data is there, and status finds nothing wrong", Find: true, Args: status}}}

// setQuota writes kubernetes.etcd.quota into the copy of the estate file.
func setQuota(path, quota string) error {
	return editYAML(path, func(root *yaml.Node) {
		etcd := value(value(root, "kubernetes", yaml.MappingNode), "etcd", yaml.MappingNode)
		value(etcd, "quota", yaml.ScalarNode).SetString(quota)
	})
}

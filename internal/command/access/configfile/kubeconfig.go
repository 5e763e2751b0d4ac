package configfile

import (
	"cmp"
	"errors"
	"maps"
	"slices"

	"k8s.io/client-go/tools/clientcmd"
	clientapi "k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/yaml"
)

// Kubeconfig is the Merge for kubectl. It renews the entries of the same cluster, and keeps their namespace and proxy.
func Kubeconfig(existing, own []byte) (Merged, error) {
	file, err := loadKubeconfig(existing)
	if err != nil {
		return Merged{}, err
	}
	added, err := clientcmd.Load(own)
	if err != nil {
		return Merged{}, err
	}

	context := added.Contexts[added.CurrentContext]
	cluster := added.Clusters[context.Cluster]
	user := added.AuthInfos[context.AuthInfo]
	suffix := freeSuffix(func(suffix string) bool {
		return isForeign(file, context.Cluster+suffix, added.CurrentContext+suffix, cluster)
	})
	context.Cluster += suffix
	context.AuthInfo += suffix
	file.CurrentContext = added.CurrentContext + suffix

	if old := file.Clusters[context.Cluster]; old != nil {
		cluster.ProxyURL = old.ProxyURL
	}
	file.Clusters[context.Cluster] = cluster
	file.AuthInfos[context.AuthInfo] = user
	file.Contexts[file.CurrentContext] = cmp.Or(file.Contexts[file.CurrentContext], context)

	text, err := clientcmd.Write(*file)
	return Merged{Text: text, Context: file.CurrentContext, Others: len(file.Contexts) - 1}, err
}

// loadKubeconfig refuses other YAML, which client-go reads as an empty file. Its error quotes nothing of the secrets.
func loadKubeconfig(text []byte) (*clientapi.Config, error) {
	var header struct{ Kind string }
	file, err := clientcmd.Load(text)
	if err != nil || yaml.Unmarshal(text, &header) != nil || (header.Kind == "" && len(file.Contexts) == 0) {
		return nil, errors.New("it exists, and is not a valid kubeconfig")
	}
	return file, nil
}

// isForeign reports whether a file uses the name of a cluster, or that of its user and context, for something else. A
// cluster is known by its authority. After a rotation only its address is left, which private estates can share, so
// that counts only in a file without other clusters.
func isForeign(file *clientapi.Config, clusterName, login string, own *clientapi.Cluster) bool {
	cluster := file.Clusters[clusterName]
	user := file.AuthInfos[login]
	context := file.Contexts[login]
	if cluster == nil {
		return user != nil || context != nil
	}

	sameCluster := (cluster.Server == own.Server && len(file.Clusters) == 1) ||
		shareAuthority(cluster.CertificateAuthorityData, own.CertificateAuthorityData)
	otherLogin := user != nil && len(user.ClientKeyData) == 0 && user.Exec == nil
	otherContext := context != nil && (context.Cluster != clusterName || context.AuthInfo != login)
	usedElsewhere := slices.ContainsFunc(slices.Collect(maps.Values(file.Contexts)), func(c *clientapi.Context) bool {
		return c.AuthInfo == login && c.Cluster != clusterName
	})
	return !sameCluster || otherLogin || otherContext || usedElsewhere
}

package workload

import (
	"context"
	"encoding/json"
	"slices"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/kube"
)

// RepairsConfigMap, in kube-system, has a record in JSON for each node that was ever repaired. It is the only place in
// which the maintenance pod may note something about a node.
const RepairsConfigMap = "bastide-repairs"

// FolderNote is the part of such a record that lists the folders of the pods that a release has deleted. Nothing else
// tells of a pod without a controller. The note counts until the node is replaced, because the folders stay.
type FolderNote struct {
	FoldersOf string   `json:"foldersOf,omitempty"` // the UID of the Node
	Folders   []Folder `json:"folders,omitempty"`
}

// Add adds the folders of the pods that a node has now. It drops those of an earlier node of that name.
func (n *FolderNote) Add(ctx context.Context, api *kube.Client, node, uid string) error {
	pods, err := podsOn(ctx, api, node)
	if err != nil {
		return err
	}

	if n.FoldersOf != uid {
		*n = FolderNote{FoldersOf: uid}
	}
	for _, p := range pods {
		for _, f := range p.folders("pod") {
			if !slices.ContainsFunc(n.Folders, f.same) {
				n.Folders = append(n.Folders, f)
			}
		}
	}
	return nil
}

func readRepairs(ctx context.Context, api *kube.Client) (map[string]string, error) {
	var stored core.ConfigMap
	if err := api.Get(ctx, kube.ConfigMaps.In("kube-system").Named(RepairsConfigMap), &stored); err != nil &&
		!apierrors.IsNotFound(err) {
		return nil, err
	}
	return stored.Data, nil
}

// unknownFolder stands for the folders of pods that were deleted before anybody noted them.
var unknownFolder Folder

// notedFolders also returns the folders of a Node that was deleted, because its server may be the same.
func notedFolders(repairs map[string]string, node kube.Node) []Folder {
	var note FolderNote
	_ = json.Unmarshal([]byte(repairs[node.Name]), &note) // maintain reports a damaged record
	if uid := string(node.Object.UID); uid != "" && uid != note.FoldersOf {
		note = FolderNote{}
	}

	// A person's taint has no note, and a restore of etcd can lose that of maintain.
	if n := &node.Object; kube.OutOfService(n) && (!kube.Released(n) || note.FoldersOf == "") {
		return append(note.Folders, unknownFolder)
	}
	return note.Folders
}

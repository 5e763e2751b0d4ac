package scaleway_test

import (
	"testing"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/sim/api"

	"github.com/scaleway/scaleway-sdk-go/api/registry/v1"
)

func TestThePodsNamespaceIsPrivateAndNoData(t *testing.T) {
	t.Parallel()
	e := oneNode()
	e.Maintenance.InCluster = true
	e.Services.Registry = &estate.Registry{Name: "staging-images"}
	w := newWorld(t, e)
	w.mustUp()
	registries := registry.NewAPI(w.console())
	id := w.find(blueprint.PodRegistryStep(e)).CloudID
	must(registries.UpdateNamespace(&registry.UpdateNamespaceRequest{NamespaceID: id, IsPublic: new(true)}))(t)
	w.mustUp()
	w.wantConverged()
	if must(registries.GetNamespace(&registry.GetNamespaceRequest{NamespaceID: id}))(t).IsPublic {
		t.Error("the namespace stays public")
	}
	if findings := w.examine()["unexplained-marks"]; len(findings) > 0 {
		t.Errorf("doctor says %q", findings)
	}

	e.Maintenance.Pod.Image = "registry.example.org/bastide:1"
	wantDeleted(t, w.upDeleting(), blueprint.PodRegistryStep(e))
	w.wantConverged()

	e.Maintenance.Pod.Image = ""
	w.mustUp()
	w.estate = &estate.Estate{Name: e.Name, Scaleway: e.Scaleway} // all that destroy reads
	if err := w.destroy(t.Context(), w.cloud()); err != nil {
		t.Fatal(err)
	}
	if left := must(registries.ListNamespaces(&registry.ListNamespacesRequest{}))(t).Namespaces; len(left) != 1 || left[0].Name != "staging-images" {
		t.Errorf("destroy has left %+v, want only the user's namespace", left)
	}
}

func TestThePodsNamespaceCannotBeCreated(t *testing.T) {
	t.Parallel()
	e := oneNode()
	e.Maintenance.InCluster = true
	w := newWorld(t, e)
	w.seed(api.Seed{RegistryTaken: []api.SeedTaken{{Region: "fr-par", Name: e.PodNamespace()}}})
	wantError(t, w.up(t.Context(), w.cloud()), outcome.Failed, "the name is taken", "maintenance.pod.image")
	w.seed(api.Seed{Permissions: &api.Credential{Deny: []string{"registry"}}})
	wantError(t, w.up(t.Context(), w.cloud()), outcome.Failed, "ContainerRegistryFullAccess")
	e.Maintenance.Pod.Image = "registry.example.org/bastide:1"
	w.mustUp()
}

package api_test

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"bastide/internal/sim/api"
)

// registryClient calls the repository mine/app with one key.
type registryClient struct {
	t        *testing.T
	registry *api.Registry
	secret   string
}

const appPath = "/v2/mine/app/"

func digestOfText(text string) string { return fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(text))) }

// want follows the challenge to a token, and repeats the call with it.
func (c registryClient) want(status int, method, path, content string) *httptest.ResponseRecorder {
	c.t.Helper()
	send := func(token string) *httptest.ResponseRecorder {
		req := httptest.NewRequest(method, path, strings.NewReader(content))
		req.Header.Set("Authorization", "Bearer "+token)
		req.Header.Set("Content-Type", "application/vnd.oci.image.manifest.v1+json")
		got := httptest.NewRecorder()
		c.registry.ServeHTTP(got, req)
		return got
	}
	challenge := strings.Split(send("").Header().Get("WWW-Authenticate"), `"`)
	login := httptest.NewRequest("GET", challenge[1]+"?scope="+challenge[5], nil)
	login.SetBasicAuth("nologin", c.secret)
	got := httptest.NewRecorder()
	c.registry.ServeHTTP(got, login)
	var granted struct{ Token string }
	if json.Unmarshal(got.Body.Bytes(), &granted) == nil && got.Code == http.StatusOK {
		got = send(granted.Token)
	}
	if got.Code != status {
		c.t.Fatalf("%s %s: %d %s, want %d", method, path, got.Code, got.Body, status)
	}
	return got
}

func ownerOfRegistry(t *testing.T, r *api.Region, dir string) registryClient {
	t.Helper()
	g, err := api.NewRegistry(r, dir, "fr-par")
	if err != nil {
		t.Fatal(err)
	}
	return registryClient{t, g, "6a1b1b7e-0000-4000-8000-000000000001"}
}

func TestRegistryKeepsContentUntilItsTagIsDeleted(t *testing.T) {
	r := newRegion(t)
	dir := t.TempDir()
	c := ownerOfRegistry(t, r.Region, dir)
	c.want(401, "POST", appPath+"blobs/uploads/", "")
	namespace := namespaces + "/" + str(r.do("POST", namespaces, body{"name": "mine", "project_id": project}), "id")
	manifest := fmt.Sprintf(`{"schemaVersion":2,"config":{"digest":%q,"size":2},"layers":[{"digest":%q,"size":5}]}`,
		digestOfText("{}"), digestOfText("layer"))
	c.want(400, "POST", appPath+"blobs/uploads/?digest="+digestOfText("other"), "{}")
	c.want(201, "POST", appPath+"blobs/uploads/?digest="+digestOfText("{}"), "{}")
	c.want(400, "PUT", appPath+"manifests/v1", manifest)
	upload := c.want(202, "POST", appPath+"blobs/uploads/", "").Header().Get("Location")
	c.want(202, "PATCH", upload, "lay")
	c.want(201, "PUT", upload+"?digest="+digestOfText("layer"), "er")
	c.want(400, "PUT", appPath+"manifests/"+digestOfText("other"), manifest)
	c.want(201, "PUT", appPath+"manifests/v1", manifest)
	c.want(201, "PUT", appPath+"manifests/v2", manifest)
	c.want(404, "GET", "/v2/mine/other/blobs/"+digestOfText("layer"), "")

	tags := r.do("GET", registry+"/images/"+str(r.do("GET", registry+"/images?name=app", nil), "images", 0, "id")+"/tags", nil)
	r.do("DELETE", registry+"/tags/"+str(tags, "tags", 0, "id"), nil)
	for path, want := range map[string]string{"manifests/v2": manifest, "manifests/" + str(tags, "tags", 1, "digest"): manifest,
		"blobs/" + digestOfText("layer"): "layer"} {
		if got := c.want(200, "GET", appPath+path, "").Body.String(); got != want {
			t.Errorf("%s is %q", path, got)
		}
	}
	r.do("DELETE", registry+"/tags/"+str(tags, "tags", 1, "id"), nil)
	c.want(404, "GET", appPath+"manifests/"+digestOfText(manifest), "")
	c.want(404, "GET", appPath+"blobs/"+digestOfText("layer"), "")

	c.want(201, "POST", appPath+"blobs/uploads/?digest="+digestOfText("{}"), "{}")
	r.do("DELETE", namespace, nil)
	r.untilGone(namespace)
	if left, err := os.ReadDir(dir + "/blobs"); err != nil || len(left) > 0 {
		t.Errorf("files outlive their namespace: %v, %v", left, err)
	}
	if !c.registry.Received("rg.fr-par.scw.cloud/mine/app") || c.registry.Received("example.org/mine/app") {
		t.Error("a deleted namespace must stay the region's, and another registry's must not be")
	}
}

func TestRegistryFollowsIAM(t *testing.T) {
	const iam = "/iam/v1alpha1/"
	r := newRegion(t)
	c := ownerOfRegistry(t, r.Region, t.TempDir())
	r.do("POST", namespaces, body{"name": "mine", "project_id": project})
	const nextDoor = "99999999-9999-4999-8999-999999999999"
	if err := r.Seed(api.Seed{Projects: []api.SeedProject{{ID: nextDoor}}}); err != nil {
		t.Fatal(err)
	}
	blob := digestOfText("{}")
	for i, key := range []struct {
		set, project string
		push, pull   int
	}{
		{"ContainerRegistryFullAccess", project, 201, 200},
		{"ContainerRegistryReadOnly", project, 401, 200},
		{"ContainerRegistryFullAccess", nextDoor, 401, 401},
		{"InstancesFullAccess", project, 401, 401},
	} {
		name := fmt.Sprint("key", i)
		app := str(r.do("POST", iam+"applications", body{"name": name, "organization_id": project}), "id")
		r.do("POST", iam+"policies", body{"name": name, "organization_id": project, "application_id": app,
			"rules": []body{{"permission_set_names": []string{key.set}, "project_ids": []string{key.project}}}})
		made := r.do("POST", iam+"api-keys", body{"application_id": app})
		c.secret = str(made, "secret_key")
		c.want(key.push, "POST", appPath+"blobs/uploads/?digest="+blob, "{}")
		c.want(key.pull, "GET", appPath+"blobs/"+blob, "")
		f, err := c.registry.Open("rg.fr-par.scw.cloud/mine/app", blob, c.secret)
		if (err == nil) != (key.pull == 200) {
			t.Errorf("a node with %v: %v", key, err)
		}
		_ = f.Close()
		r.do("DELETE", iam+"api-keys/"+str(made, "access_key"), nil)
		c.want(401, "GET", appPath+"blobs/"+blob, "")
	}
	c.secret = ""
	c.want(401, "GET", appPath+"blobs/"+blob, "")
}

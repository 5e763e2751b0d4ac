package cli_test

import (
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/api/secret/v1beta1"
	"github.com/scaleway/scaleway-sdk-go/api/vpc/v2"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/outcome"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/objects"
	"bastide/internal/sim"
	"bastide/internal/store"
)

// client returns an API client with bastide's key.
func (s *stage) client() *scw.Client {
	s.Helper()
	client, err := scw.NewClient(scw.WithAPIURL(s.region.Access.URL), scw.WithAuth(sim.AccessKey, s.region.Access.SecretKey), scw.WithDefaultProjectID(s.estate.Scaleway.Project),
		scw.WithDefaultRegion("fr-par"), scw.WithDefaultZone("fr-par-1"))
	if err != nil {
		s.Fatal(err)
	}
	return client
}

// furnish adds a secret, a volume of the cluster's storage driver and a backup in the estate's
// bucket.
func (s *stage) furnish() {
	s.Helper()
	client := s.client()
	mark := "bastide:estate=" + s.estate.Name
	if _, err := secret.NewAPI(client).CreateSecret(&secret.CreateSecretRequest{Name: "session-key", Type: "opaque", Path: scw.StringPtr("/app"), Tags: []string{mark, "bastide:step=secret/app/session-key"}}); err != nil {
		s.Fatal(err)
	}
	if _, err := block.NewAPI(client).CreateVolume(&block.CreateVolumeRequest{Name: "pvc-0a1b2c3d-1111-4222-8333-444455556666", FromEmpty: &block.CreateVolumeRequestFromEmpty{Size: 10e9}, PerfIops: scw.Uint32Ptr(5000),
		Tags: []string{mark, "bastide:made-by=storage-driver"}}); err != nil {
		s.Fatal(err)
	}
	s.hold().Release(s.Context())
	objects, _, err := objects.New(api.Options{Estate: s.estate})
	if err != nil {
		s.Fatal(err)
	}
	if _, err := objects.Client.Client.PutObject(s.Context(), s.estate.BucketName(), "etcd/1", strings.NewReader("a backup"), 8, minio.PutObjectOptions{}); err != nil {
		s.Fatal(err)
	}
}

// destroy keeps each class of data until the user names it. Every run succeeds and lists exactly
// what is left.
func TestDestroyKeepsDataUnlessNamed(t *testing.T) {
	s := newStage(t)
	s.furnish()
	for _, c := range []struct {
		args      []string
		code      outcome.Code
		kept, not []string
	}{
		{[]string{"--yes"}, outcome.Done, []string{"secret app/session-key", "cluster-volume pvc-0a1b2c3d",
			"store " + s.estate.BucketName(), "--delete-data secrets,volumes,store`"}, nil},
		{[]string{"--yes"}, outcome.Done, []string{"secret app/session-key", "cluster-volume pvc-0a1b2c3d", "store " + s.estate.BucketName()}, nil},
		{[]string{"--delete-data", "store", "--yes"}, outcome.Refused, []string{"there is no terminal"}, nil},
		{[]string{"--delete-data", "secrets,store", "--confirm", "another"}, outcome.Refused, []string{"--confirm says another, the estate is " + s.estate.Name}, nil},
		{[]string{"--delete-data", "store", "--confirm", s.estate.Name}, outcome.Done,
			[]string{"secret app/session-key", "cluster-volume pvc-0a1b2c3d", "--delete-data secrets,volumes`"},
			[]string{"store "}},
		{[]string{"--delete-data", "secrets", "--delete-data", "volumes", "--confirm", s.estate.Name}, outcome.Done, []string{s.estate.Name + " has no resources at Scaleway"}, nil},
		{[]string{"--yes"}, outcome.Done, []string{s.estate.Name + " has no resources at Scaleway"}, nil},
	} {
		code, text := s.run(append([]string{"destroy", s.Env}, c.args...)...)
		_, verdict, _ := strings.Cut(text, "verdict: ")
		for _, part := range c.kept {
			if code != c.code || !strings.Contains(text, part) {
				t.Fatalf("%v: exit code %d, want %d, and %q in:\n%s", c.args, code, c.code, part, text)
			}
		}
		for _, part := range c.not {
			if strings.Contains(verdict, part) {
				t.Fatalf("%v: %q in:\n%s", c.args, part, text)
			}
		}
	}
}

// Without a cluster, a restore point still knows the claim of a volume.
func TestDestroyNamesClaimsAndTotalsWhatIsKept(t *testing.T) {
	s := newStage(t)
	s.furnish()
	volumes, err := block.NewAPI(s.client()).ListVolumes(&block.ListVolumesRequest{})
	s.must(err)
	bucket, err := s.session().Store()
	s.must(err)
	begun, err := bucket.BeginPoint(s.Context(), time.Now())
	s.must(err)
	s.must(bucket.KeepPoint(s.Context(), store.Point{ID: begun.ID, Taken: begun.Taken,
		Volumes: []store.PointVolume{{Namespace: "shop", Claim: "data", VolumeID: volumes.Volumes[0].ID}}}))

	text := s.want(outcome.Done, "cluster-volume shop/data, store ", "destroy", s.Env, "--yes")
	s.matches(text, `cluster-volume +shop/data +0\.\d\d +it holds data \(volumes\)\n`)
	s.matches(text, `still billed: about 0\.\d\d euros a month, plus what bastide cannot price: secret \S+, store \S+\n`)
	if n := strings.Count(text, "--delete-data secrets,volumes,store"); n != 1 {
		t.Errorf("the way to delete the data is given %d times:\n%s", n, text)
	}

	text = s.want(outcome.Done, `"claim":"shop/data","deleteWith":"--delete-data volumes"`,
		"destroy", s.Env, "--yes", "--output", "json")
	s.matches(text, `"name":"pvc-0a1b2c3d-`)
}

// A cluster that does not answer keeps nobody from deleting its estate, and destroy says what that
// means.
func TestDestroyWithABrokenCluster(t *testing.T) {
	s := newStage(t)
	s.furnish()
	volumes := map[string]*instance.VolumeServerTemplate{"0": {VolumeType: instance.VolumeVolumeTypeSbsVolume, Size: scw.SizePtr(10e9)}}
	if _, err := instance.NewAPI(s.client()).CreateServer(&instance.CreateServerRequest{Name: s.estate.Name + "-cp-1", CommercialType: "PLAY2-NANO",
		DynamicIPRequired: scw.BoolPtr(false), Volumes: volumes, Tags: []string{"bastide:estate=" + s.estate.Name, "bastide:step=server/" + s.estate.Name + "-cp-1"}}); err != nil {
		t.Fatal(err)
	}
	code, text := s.run("destroy", s.Env, "--delete-data", "volumes", "--confirm", s.estate.Name, "--no-last-snapshot")
	for _, part := range []string{"the cluster cannot delete what it created at Scaleway, so bastide does it: " +
		"cannot reach the nodes: the estate has no gateway\n", "it is only detached from small-cp-1"} {
		if code != outcome.Done || strings.Count(text, part) != 1 {
			t.Errorf("exit code %d, and not once %q in:\n%s", code, part, text)
		}
	}
}

// If the name is misspelt, destroy finds nothing and lists the estates that exist.
func TestDestroyWithAMisspeltName(t *testing.T) {
	s := newStage(t)
	if _, err := vpc.NewAPI(s.client()).CreatePrivateNetwork(&vpc.CreatePrivateNetworkRequest{Name: "smaller", Tags: []string{"bastide:estate=smaller"}}); err != nil {
		t.Fatal(err)
	}
	s.want(outcome.Done, "nothing was deleted; the project has smaller", "destroy", s.Env, "--yes")
}

func TestFailedDestroyListsWhatIsLeft(t *testing.T) {
	s := newStage(t)
	s.furnish()
	s.faults(stop)
	code, text := s.run("destroy", s.Env, "--delete-data", "secrets,volumes", "--confirm", s.estate.Name)
	_, left, found := strings.Cut(text, "remaining resources of "+s.estate.Name+", about ")
	if code == outcome.Done || !found || !strings.Contains(left, "session-key") {
		t.Errorf("exit code %d:\n%s", code, text)
	}
}

// The second run has nothing to delete, and still names the keys.
func TestDestroyNamesTheKeysThatStay(t *testing.T) {
	s := newStage(t)
	s.furnish()
	ids := map[string]string{}
	owners := map[string]string{"small-storage": "small-storage", "chosen": "small-backup", "small-b-storage": "small-b-storage"}
	for name, application := range owners {
		made, err := secret.NewAPI(s.client()).CreateSecret(
			&secret.CreateSecretRequest{Name: name, Tags: []string{"bastide"}, Description: new("API key of " + application)})
		s.must(err)
		_, err = secret.NewAPI(s.client()).CreateSecretVersion(&secret.CreateSecretVersionRequest{SecretID: made.ID, Data: []byte("{}")})
		s.must(err)
		ids[name] = made.ID
	}
	for range 2 {
		text := s.want(outcome.Done, "small has no resources at Scaleway, except 2 API keys (see above)",
			"destroy", s.Env, "--delete-data", "secrets,volumes,store", "--confirm", "small")
		s.matches(text, `# delete the key that this secret has .*\n  scw secret version delete `+ids["chosen"]+" revision=1 ")
	}
	s.want(outcome.Done, `"small has no resources at Scaleway; the replica `, "destroy", s.Env, "--yes", "--output", "json")
	s.want(outcome.Done, "no problems found", "doctor", s.Env)
}

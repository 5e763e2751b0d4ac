package cli_test

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"

	"bastide/internal/estate/iam"
	"bastide/internal/outcome"
	"bastide/internal/scaleway/objects"
	"bastide/internal/sim"
)

// bearer is a user or an application, as a field of IAM's requests.
type bearer string

func (s *stage) grant(who bearer, sets ...string) bearer {
	s.Helper()
	s.create("/iam/v1alpha1/policies", `{%s, "rules": [{"project_ids": ["$P"], "permission_set_names": ["%s"]}]}`, who, strings.Join(sets, `", "`))
	return who
}

func (s *stage) application(name string, sets ...string) bearer {
	s.Helper()
	return s.grant(bearer(`"application_id": "`+s.create("/iam/v1alpha1/applications", `{"name": "%s"}`, name)+`"`), sets...)
}

// as gives the environment a new key of a bearer; without one, the owner's.
func (s *stage) as(who bearer) {
	s.Helper()
	key := struct {
		Access string `json:"access_key"`
		Secret string `json:"secret_key"`
	}{sim.AccessKey, s.region.Access.SecretKey}
	if who != "" {
		if err := json.Unmarshal([]byte(s.api("POST", "/iam/v1alpha1/api-keys", `{%s, "default_project_id": "$P"}`, who)), &key); err != nil {
			s.Fatal(err)
		}
	}
	s.Setenv("SCW_ACCESS_KEY", key.Access)
	s.Setenv("SCW_SECRET_KEY", key.Secret)
}

// may says which of writing, reading and deleting a new key of a bearer can do in the estate's bucket.
func (s *stage) may(who bearer) (can string) {
	s.Helper()
	s.as(who)
	client := s.storage().Client
	bucket := s.estate.BucketName()
	_, write := client.Client.PutObject(s.Context(), bucket, "etcd/a", strings.NewReader("x"), 1, minio.PutObjectOptions{})
	_, read := client.StatObject(s.Context(), bucket, "conditions.json", minio.StatObjectOptions{})
	for i, err := range []error{write, read, client.RemoveObject(s.Context(), bucket, "etcd/a", minio.RemoveObjectOptions{})} {
		if err == nil {
			can += "wrd"[i : i+1]
		} else if !objects.Is(err, "AccessDenied") {
			s.Fatal(err)
		}
	}
	return can
}

func (s *stage) policy() string {
	s.Helper()
	s.as("")
	text, err := s.storage().Client.Client.GetBucketPolicy(s.Context(), s.estate.BucketName())
	if err != nil {
		s.Fatal(err)
	}
	return text
}

func (s *stage) setPolicy(text string) {
	s.Helper()
	s.as("")
	if err := s.storage().Client.SetBucketPolicy(s.Context(), s.estate.BucketName(), text); err != nil {
		s.Fatal(err)
	}
}

// planID returns the ID of the plan that a new key of a bearer gets.
func (s *stage) planID(who bearer) string {
	s.Helper()
	s.as(who)
	text := s.want(outcome.Done, "", "plan", s.Env, "--output", "markdown")
	return regexp.MustCompile(`<!-- bastide plan (\w+) -->`).FindStringSubmatch(text)[1]
}

// failAfterBucket makes up fail after it has changed the bucket. IAM stays open to the test.
func (s *stage) failAfterBucket() {
	var rules string
	for _, product := range []string{"vpc", "vpc-gw", "lb", "block", "instance", "ipam", "registry", "secret-manager"} {
		rules += strings.Replace(stop, "/*/v*/", "/"+product+"/", 1)
	}
	s.faults(rules)
}

func TestBucketPolicyKeepsOnlyTheApplicationOut(t *testing.T) {
	s := newStage(t)
	s.failAfterBucket()
	up := func(code outcome.Code, says string) string { return s.want(code, says, "up", s.Env, "--yes") }
	own := append(iam.Needed(s.estate)[0].Sets(), "OrganizationReadOnly", "ProjectReadOnly", "DomainsDNSReadOnly")
	app := s.application("shop", "ObjectStorageObjectsRead", "ObjectStorageObjectsWrite", "ObjectStorageObjectsDelete")
	backup := s.application("backup", "ObjectStorageObjectsWrite")
	ci := s.application("ci", iam.Needed(s.estate)[1].Sets()...)
	deploy := s.application("deploy", own...)
	stranger := s.application("stranger", "InstancesFullAccess")
	colleague := s.grant(`"user_id": "22222222-2222-4222-8222-222222222222"`, "AllProductsFullAccess")

	upAsApproved := func(says string) {
		id := s.planID(ci)
		s.as(deploy)
		s.want(outcome.Failed, says, "up", s.Env, "--approved", id)
	}
	withoutPolicy := s.planID("")

	s.edit("policy: false", "exclude: [shopp]")
	up(outcome.Refused, "shopp, which is no application of IAM")
	s.edit("shopp", "shop, deploy")
	s.as(deploy)
	up(outcome.Refused, "lacks the permission set IAMReadOnly")
	s.want(outcome.Done, "IAMReadOnly", "iam", s.Env)
	readIAM := `{%s, "rules": [{"organization_id": "$P", "permission_set_names": ["IAMReadOnly"]}]}`
	s.create("/iam/v1alpha1/policies", readIAM, deploy)
	up(outcome.Refused, "deploy, whose API key this run uses")
	s.edit("shop, deploy", "shop")
	s.want(outcome.Refused, "this is not the approved plan", "up", s.Env, "--approved", withoutPolicy)
	upAsApproved("keeps out small-objects, shop and lets in owner@example.org, backup (only to write snapshots), ci, deploy, 22222222-")
	for who, want := range map[bearer]string{app: "", stranger: "", backup: "w", ci: "r", deploy: "wrd", colleague: "wrd", "": "wrd"} {
		if have := s.may(who); have != want {
			t.Errorf("a later key of %s may %q, want %q", who, have, want)
		}
	}
	s.as(deploy)
	if text := s.want(outcome.Done, "", "plan", s.Env); strings.Contains(text, "policy of the estate's bucket") {
		t.Errorf("the policy is written, and the plan says:\n%s", text)
	}
	s.as(ci)
	s.want(outcome.Done, "store.policy was not compared with IAM", "plan", s.Env)

	// Both ways back for an admin who is newer than the policy.
	s.as(s.application("new", own...))
	s.want(outcome.Unknown, "let an admin with access run `bastide up", "history", s.Env)
	upAsApproved("deploy, new, ")
	newer := s.application("newer", own...)
	s.create("/iam/v1alpha1/policies", readIAM, newer)
	s.as(newer)
	up(outcome.Unknown, "let the organization's owner delete the policy")
	s.setPolicy("")
	s.as(newer)
	up(outcome.Failed, "keeps out small-objects, shop")
	if s.may(newer) != "wrd" || s.may(app) != "" {
		t.Errorf("the policy is %s", s.policy())
	}

	// A policy that the user has written or extended stays.
	ours := s.policy()
	s.setPolicy(strings.Replace(ours, `"Statement":[`,
		`"Statement":[{"Effect":"Allow","Principal":{"SCW":"user_id:x"},"Action":"s3:ListBucket","Resource":"`+s.estate.BucketName()+`"},`, 1))
	theirs := s.policy()
	up(outcome.Refused, "has a policy that bastide did not write")
	s.edit("exclude: [shop]", "policy: false")
	up(outcome.Failed, "")
	if s.policy() != theirs {
		t.Errorf("the user's policy is now %s", s.policy())
	}
	s.setPolicy(ours)
	up(outcome.Failed, "up removes its policy")
	if s.may(app) != "wrd" {
		t.Errorf("false leaves the policy %s", s.policy())
	}

	s.setPolicy(ours)
	s.as(deploy)
	s.want(outcome.Done, "has no resources at Scaleway", "destroy", s.Env, "--delete-data", "store,buckets", "--confirm", s.estate.Name)
}

func TestBucketPolicyNeedsNoName(t *testing.T) {
	s := newStage(t)
	s.failAfterBucket()
	s.edit("policy: false, ", "") // the file has a bucket
	s.want(outcome.Failed, "keeps out "+s.estate.ObjectsApplication(), "up", s.Env, "--yes")

	app := s.application(s.estate.ObjectsApplication(), "ObjectStorageFullAccess")
	other := s.application("other", "ObjectStorageFullAccess")
	s.want(outcome.Failed, "lets in owner@example.org, other", "up", s.Env, "--yes")
	if s.may(app) != "" || s.may(other) != "wrd" {
		t.Errorf("the policy is %s", s.policy())
	}

	s.as("")
	s.edit("store: {", "store: {policy: false, ")
	s.want(outcome.Failed, "up removes its policy", "up", s.Env, "--yes")
	if s.may(app) != "wrd" {
		t.Errorf("false leaves the policy %s", s.policy())
	}
}

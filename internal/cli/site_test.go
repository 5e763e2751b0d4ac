package cli_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/store"
)

// site is one of the estates called small in a stage's region. It has its resources at Scaleway, and no cluster.
type site struct {
	*stage
	project, place, bucket string
}

// site copies the environment for a project and a region. Its records are k8s and www, followed by the suffix.
func (s *stage) site(bucket, project, region, suffix string) site {
	s.Helper()
	own := *s
	own.Stage = new(*s.Stage)
	own.Env = filepath.Join(s.TempDir(), "env")
	s.must(os.CopyFS(own.Env, os.DirFS(s.Env)))
	text := fmt.Sprintf(`apiVersion: bastide/v1
kind: Estate
name: small
scaleway: {project: %s, region: %s, zones: [%[2]s-1]}
store: {bucket: %s, replica: {endpoint: https://s3.example.net, region: eu-west-1, bucket: small-copies}}
talos: {version: v1.13.5, snapshot: talos-%[3]s}
kubernetes: {version: 1.36.3}
network: {cidr: 172.16.0.0/22, edgeAddress: reserved}
dns: {zone: example.org, api: k8s%s, edge: www%[4]s}
secrets: {recipients: [%s]}
admin: {cidrs: [198.51.100.7/32], sshKeys: [%q]}
controlPlane: {count: 1, type: PLAY2-NANO}
addons: {defaults: false}
`, project, region, bucket, suffix, s.recipients(), s.estate.ProjectKeys()[0])
	s.must(os.WriteFile(filepath.Join(own.Env, "estate.yaml"), []byte(text), 0o600))
	if project != s.estate.Scaleway.Project {
		s.api("POST", "/sim/seed", `{"projects": [{"id": %q}]}`, project)
	}
	s.api("POST", "/sim/seed", `{"snapshots": [{"project": %q, "name": "talos-%s", "zone": "%s-1", "size_bytes": 10000000000}]}`, project, bucket, region)
	return site{&own, project, region, bucket}
}

func (s *stage) recipients() string { return strings.Join(s.session().Estate.Recipients(), ", ") }

func (s *stage) session() *session.Session {
	s.Helper()
	opened, err := session.Open(session.Config{Path: s.Env, Writes: true, LookupEnv: os.LookupEnv, Notice: func(string) {}})
	s.must(err)
	s.Cleanup(func() { s.must(opened.Close()) })
	return opened
}

// cloudPlan is the part of up's plan that is at Scaleway.
func (s site) cloudPlan(run *session.Session, named ...blueprint.Data) (*session.Survey, plan.Plan) {
	s.Helper()
	v, err := run.SurveyCloud(s.Context(), session.Request{})
	s.must(err)
	s.must(run.ObserveTeam(v))
	return v, v.WithDeletions(v.Plan(), named...).Only(func(a plan.Action) bool { return a.Step.Kind.Facts().Layer == blueprint.LayerCloud })
}

// changes lists what that plan does.
func (s site) changes(named ...blueprint.Data) (out []string) {
	s.Helper()
	_, p := s.cloudPlan(s.session(), named...)
	for _, a := range p.Actions {
		if a.Op != plan.Keep {
			out = append(out, string(a.Op)+" "+a.Step.ID)
		}
	}
	return out
}

// up applies it, marks the records, and puts a bundle into the replica.
func (s site) up(named ...blueprint.Data) {
	s.Helper()
	opened := s.session()
	ctx, lock, err := opened.Lock(s.Context())
	s.must(err)
	defer lock.Release(context.Background(), nil)
	v, p := s.cloudPlan(opened, named...)
	s.must(run.Blocked(p))
	s.must(run.New(p, v.Live).Run(ctx, func(blueprint.Kind) run.Executor { return v.Layers[blueprint.LayerCloud] }, func(run.Event) {}))
	v, _ = s.cloudPlan(opened)
	marks := scaleway.RecordMarks{Cloud: v.Cloud}
	s.must(marks.Write(ctx, marks.Lacking(v.Inventory)))
	replica, err := opened.Replica()
	s.must(err)
	s.must(replica.Keep(ctx, 1, []byte("sealed")))
}

func (s site) store() *store.Store {
	s.Helper()
	bucket, err := s.session().Store()
	s.must(err)
	s.must(bucket.Ensure(s.Context()))
	return bucket
}

// storeKey does what the script of iam does for the storage driver.
func (s site) storeKey(application bearer) {
	s.Helper()
	text := s.api("POST", "/iam/v1alpha1/api-keys", `{%s, "default_project_id": %q, "description": "small-storage"}`, application, s.project)
	var key struct {
		Access string `json:"access_key"`
	}
	s.must(json.Unmarshal([]byte(text), &key))
	data, err := json.Marshal([]byte(text))
	s.must(err)
	secrets := "/secret-manager/v1beta1/regions/" + s.place + "/secrets"
	id := s.create(secrets, `{"project_id": %q, "name": "small-storage", "tags": ["bastide"]}`, s.project)
	s.api("POST", secrets+"/"+id+"/versions", `{"data": %s, "description": %q}`, data, key.Access)
}

// keyTrial returns a function that says whether the stored key is rejected by then.
func (s site) keyTrial() func() bool {
	s.Helper()
	cloud, err := s.session().Cloud(s.Context())
	s.must(err)
	key, err := cloud.Identity().Key(s.Context(), "storage", "small-storage")
	s.must(err)
	return func() bool {
		rejected, err := key.Rejected(s.Context(), cloud.Identity())
		s.must(err)
		return rejected
	}
}

const exampleRecords = "/domain/v2beta1/dns-zones/example.org/records"

type dnsRecord struct {
	ID      string `json:"id,omitempty"`
	Name    string `json:"name"`
	Type    string `json:"type"`
	Data    string `json:"data"`
	TTL     int    `json:"ttl"`
	Comment string `json:"comment"`
}

func (s *stage) addressRecords() []dnsRecord {
	s.Helper()
	var zone struct{ Records []dnsRecord }
	s.must(json.Unmarshal([]byte(s.api("GET", exampleRecords, "")), &zone))
	return slices.DeleteFunc(zone.Records, func(r dnsRecord) bool { return r.Type != "A" })
}

func (s *stage) editRecords(edit func(*dnsRecord)) {
	s.Helper()
	for _, r := range s.addressRecords() {
		edit(&r)
		text, err := json.Marshal(r)
		s.must(err)
		s.api("PATCH", exampleRecords, `{"changes": [{"set": {"id": %q, "records": [%s]}}]}`, r.ID, text)
	}
}

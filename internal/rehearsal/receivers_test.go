package rehearsal

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"

	"bastide/internal/estate"
)

func TestCopyHasNoReceivers(t *testing.T) {
	base, err := os.ReadFile("../estate/testdata/valid/minimal.yaml")
	if err != nil {
		t.Fatal(err)
	}
	const alerts = "alerts: {webhook: 'https://chat.example.org/x', heartbeat: $BEAT}"
	for text, snapshots := range map[string]bool{
		string(base) + "maintenance: {" + alerts + "}\n":                                                          true,
		"apiVersion: bastide/v1\nkind: Estate\nextends: base.yaml\nname: mine\nmaintenance: {snapshots: false}\n": false,
	} {
		dir := t.TempDir()
		for name, text := range map[string]string{"base.yaml": string(base) + "maintenance: {" + alerts + "}\n", estate.FileName: text} {
			if err := writeFile(filepath.Join(dir, name), []byte(text)); err != nil {
				t.Fatal(err)
			}
		}
		e, err := estate.Load(dir)
		if err != nil || e.Maintenance.Alerts.Heartbeat == "" {
			t.Fatal(err)
		}
		s, err := Build(e, filepath.Join(dir, "stage"), time.Now())
		if err != nil {
			t.Fatal(err)
		}
		if e, err = estate.Load(s.Env); err != nil {
			t.Fatal(err)
		}
		if e.Maintenance != (estate.Maintenance{Snapshots: snapshots, Defragment: true, InCluster: true}) {
			t.Errorf("%+v", e.Maintenance)
		}
	}
}

func TestCopyGivesThePodNoKeyOfTheReplica(t *testing.T) {
	var file yaml.Node
	const text = "{secrets: {values: {KEY: {}}}, maintenance: {pod: {every: 1m, replicaKey: {access: '${KEY}', secret: '${KEY}'}}}}"
	if err := yaml.Unmarshal([]byte(text), &file); err != nil {
		t.Fatal(err)
	}
	e := &estate.Estate{Secrets: estate.Secrets{Values: map[string]estate.SecretValue{"KEY": {}}}}
	e.Maintenance = estate.Maintenance{InCluster: true, Pod: estate.Pod{ReplicaKey: &estate.ReplicaKey{Access: "${KEY}", Secret: "${KEY}"}}}
	copied, err := withoutReceivers(estate.Whole{Root: file.Content[0]}, e)
	if err != nil || strings.Contains(string(copied), "KEY") || !strings.Contains(string(copied), "every: 1m") {
		t.Errorf("%v:\n%s", err, copied)
	}
}

func TestCopyDoesNotWarnOfItsRemovedHeartbeat(t *testing.T) {
	dir := t.TempDir()
	text, err := os.ReadFile("../estate/testdata/valid/minimal.yaml")
	text = append(text, "maintenance: {inCluster: true, alerts: {heartbeat: 'https://beats.example.org/x'}}\n"...)
	if err := errors.Join(err, writeFile(filepath.Join(dir, estate.FileName), text)); err != nil {
		t.Fatal(err)
	}

	e, err := estate.Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	s, err := Build(e, filepath.Join(dir, "stage"), time.Now())
	if err != nil {
		t.Fatal(err)
	}

	if e, err = estate.Load(s.Env); err != nil {
		t.Fatal(err)
	}
	if said := fmt.Sprint(e.Warnings()); strings.Contains(said, "heartbeat") {
		t.Error(said)
	}
}

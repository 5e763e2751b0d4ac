package main

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// retainedPoints is the number of restore points that the retention of a new file keeps after some weeks.
const retainedPoints = 7

const applicationFile = "logbook.yaml"

// checklistPages lead a reader from bastide init to a production cluster.
var checklistPages = []string{"docs/first-cluster.md", "docs/first-application.md", "docs/production.md"}

var additionBlock = regexp.MustCompile("(?s)```yaml \\+= staging/estate.yaml\n(.*?)```")

// secondAdmin fills in the public keys that the pages abbreviate.
var secondAdmin = strings.NewReplacer(
	"age1...", "age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8",
	"AAAA...", "AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI")

// checklistAdditions returns the YAML blocks that the pages tell the reader to add to the estate file.
func checklistAdditions() ([]string, error) {
	var additions []string
	for _, page := range checklistPages {
		text, err := os.ReadFile(page)
		if err != nil {
			return nil, err
		}
		blocks := additionBlock.FindAllStringSubmatch(string(text), -1)
		if len(blocks) == 0 {
			return nil, fmt.Errorf("%s adds nothing to the estate file; update checklistPages", page)
		}
		for _, block := range blocks {
			if forPublic := strings.Contains(block[1], "onControlPlane"); !forPublic {
				additions = append(additions, secondAdmin.Replace(block[1]))
			}
		}
	}
	return additions, nil
}

// initEnvironment lets a binary write a new environment.
func initEnvironment(ctx context.Context, binary, env string, flags ...string) error {
	args := append([]string{"init", env, "--yes", "--name", "staging", "--ssh-key", "new"}, flags...)
	cmd := exec.CommandContext(ctx, binary, args...)
	// Without the user's API key, init calls no real account.
	cmd.Env = slices.DeleteFunc(os.Environ(), func(pair string) bool { return strings.HasPrefix(pair, "SCW_") })
	cmd.Env = append(cmd.Env, "SCW_CONFIG_PATH="+os.DevNull, "BASTIDE_BUILT_IN_VERSIONS=1")
	_, err := timed(cmd)
	return err
}

// writeProduction writes the environment that the production checklist leads to.
func writeProduction(ctx context.Context, binary, env string) error {
	if err := initEnvironment(ctx, binary, env); err != nil {
		return err
	}

	if err := writeApplication(env, 1); err != nil {
		return err
	}
	additions, err := checklistAdditions()
	if err != nil {
		return err
	}
	return addToFile(env, additions...)
}

const moreClaims = `---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: archive, namespace: logbook}
spec:
  replicas: %d
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: archive}}
  template:
    metadata: {labels: {app: archive}}
    spec:
      containers: [{name: archive, image: "example.org/archive:1", volumeMounts: [{name: data, mountPath: /data}]}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 5Gi}}}
`

// writeApplication copies the example application, which has one claim, and adds pods for any further claims.
func writeApplication(env string, claims int) error {
	text, err := os.ReadFile("examples/application/logbook-postgres.yaml")
	if err != nil {
		return err
	}
	if claims > 1 {
		text = fmt.Appendf(text, moreClaims, claims-1)
	}
	return os.WriteFile(filepath.Join(env, applicationFile), text, 0o600)
}

// createProduction creates the checklist's estate and its backups. scale multiplies the claims and restore points.
func (s *scene) createProduction(ctx context.Context, receiver string, scale int) error {
	if err := s.restoreReceivers(ctx, receiver); err != nil {
		return err
	}
	if err := writeApplication(s.Stage.Env, scale); err != nil {
		return err
	}

	// All restore points are taken on one day, so the daily and weekly rules keep only the first.
	points := retainedPoints * scale
	if err := addToFile(s.Stage.Env, fmt.Sprintf("backup: {points: {keep: %d}}", points-1)); err != nil {
		return err
	}

	up, err := s.bastide(ctx, "up", s.Stage.Env, "--yes", "--timeout", "30m")
	if err != nil {
		return err
	}
	if err := s.publishHost(ctx, up.output); err != nil {
		return err
	}
	return s.takeBackups(ctx, points)
}

// restoreReceivers puts back the alerts and the replica's key, which a rehearsal removes from its copy of the file.
func (s *scene) restoreReceivers(ctx context.Context, receiver string) error {
	additions, err := checklistAdditions()
	if err != nil {
		return err
	}
	withSecrets := slices.DeleteFunc(additions, func(block string) bool { return !strings.Contains(block, "${") })
	if err := addToFile(s.Stage.Env, append(withSecrets, "acknowledged: []")...); err != nil {
		return err
	}

	values := map[string]string{
		"ALERTS_URL": receiver + "/alerts", "HEARTBEAT_URL": receiver + "/beat",
		"REPLICA_SECRET": s.Access.ElsewhereSecret,
	}
	for _, pair := range s.Access.Environ() {
		if key, found := strings.CutPrefix(pair, "BASTIDE_REPLICA_ACCESS_KEY="); found {
			values["REPLICA_ACCESS"] = key
		}
	}

	for name, value := range values {
		cmd := s.Command(ctx, "secrets", "set", s.Stage.Env, name)
		cmd.Stdin = strings.NewReader(value)
		if _, err := timed(cmd); err != nil {
			return err
		}
	}
	return nil
}

var wantedRecord = regexp.MustCompile(`create the record "(\S+)\. A ([\d.]+)"`)

// publishHost creates the DNS record that up asks for, in the simulated region's DNS.
func (s *scene) publishHost(ctx context.Context, upOutput string) error {
	record := wantedRecord.FindStringSubmatch(upOutput)
	if record == nil {
		return fmt.Errorf("up asked for no DNS record:\n%s", upOutput)
	}
	query := url.Values{"name": {record[1]}, "to": {record[2]}}
	return s.send(ctx, http.MethodPut, "/sim/dns?"+query.Encode(), nil)
}

// takeBackups takes restore points, copies the newest off-site, and lets maintain finish any task that is due.
func (s *scene) takeBackups(ctx context.Context, points int) error {
	fmt.Fprintf(os.Stderr, "bench: taking %d restore points and an off-site copy\n", points)
	commands := slices.Repeat([][]string{{"backup", "create", s.Stage.Env}}, points)
	commands = append(commands, []string{"backup", "copy", s.Stage.Env}, []string{"maintain", s.Stage.Env})
	for _, args := range commands {
		if _, err := s.bastide(ctx, args...); err != nil {
			return err
		}
	}
	return nil
}

//go:build linux && soak

package e2e

import (
	_ "embed"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/sim/metal"
	"bastide/internal/tier"
)

//go:embed testdata/operator-database.yaml
var operatorDatabase string

// operated is an estate in which the real CloudNativePG runs two instances, and a client writes to them all the time.
type operated struct{ keptEstate }

func TestOperatorOnRealNodes(t *testing.T) {
	chart, _ := tier.Chart(t, "cloudnative-pg")
	k := keep(t, 3, func(k keptEstate) { operated{k}.create(chart) })
	step := func(name string, play func(operated)) { k.step(name, func(k keptEstate) { play(operated{k}) }) }

	step("start", operated.start)
	step("drain", operated.replacePrimarysWorker)
	step("upgrade", operated.upgradeKubernetes)
	step("kept volumes", operated.recoverKeptVolumes)
	step("deleted database", operated.recoverDeletedDatabase)
	step("later instance", operated.recoverLaterInstance)
	step("slow primary", operated.recoverSlowPrimary)
	step("empty standby", operated.recoverEmptyStandby)
	step("claim", func(o operated) { o.goesBack(o.restoreClaims) })
	step("namespace", func(o operated) { o.goesBack(o.restoreNamespace) })
	step("point", func(o operated) { o.goesBack(o.restorePoint) })
}

func (o operated) create(chart string) {
	dir := changed(o.t, "testdata/life", func(text []byte) []byte {
		return []byte(strings.NewReplacer("count: 3", "count: 1", "count: 1", "count: 2", "v1.13.5", "v1.14.1",
			"backup: {enabled: false}", "backup: {holdAddOns: false}").Replace(string(text)) +
			"  storage: {enabled: true, keepDeleted: 7d}\n" +
			"  charts: [{name: cnpg, path: operator.tgz, namespace: cnpg-system}]\n")
	})
	o.output("cp", chart, filepath.Join(dir, "operator.tgz"))

	e, err := estate.Load(dir)
	succeeds(o.t, err)
	o.open(e)
}

func (o operated) start() {
	succeeds(o.t, metal.OfferImage(o.Stage.Region, "cloudnative-pg", o.operatorImage()))
	succeeds(o.t, metal.OfferImage(o.Stage.Region, "postgresql", o.postgresImage()))

	o.bastide(0, "up", o.Stage.Env, "--yes")
	o.apply(strings.ReplaceAll(operatorDatabase, "MAJOR", o.postgresMajor()))
	o.keepsAllRows()
	o.bastide(0, "plan", o.Stage.Env, "--exit-code")
}

func (o operated) primary() (instance, node string) {
	instance = o.field("cluster/pg", "{.status.currentPrimary}", "--namespace=shop")
	return instance, o.field("pod/"+instance, "{.spec.nodeName}", "--namespace=shop")
}

func (o operated) replacePrimarysWorker() {
	old, node := o.primary()
	o.t.Log(o.bastide(0, "node", "replace", o.Stage.Env, node, "--yes"))

	o.keepsAllRows()
	if now, _ := o.primary(); now == old {
		o.t.Errorf("%s is still the primary, want a switchover before the eviction", old)
	}
	o.bastide(0, "status", o.Stage.Env)
}

// upgradeKubernetes asks the programs for their versions. No container of the database may restart.
func (o operated) upgradeKubernetes() {
	version, err := metal.OfferKubernetes(o.Stage.Region, func(name string) string { return o.built(name + "-1.37") })
	succeeds(o.t, err)
	containers := func() string {
		return o.field("pods", "{.items[*].status.containerStatuses[*].containerID}", "--namespace=shop")
	}
	before := containers()

	o.t.Log(o.bastide(0, "upgrade", o.Stage.Env, "--to", strings.TrimPrefix(version, "v"), "--yes"))

	o.says(o.kubectl("get", "--raw", "/version"), `"gitVersion": "`+version+`"`)
	o.says(o.field("nodes", "{.items[*].status.nodeInfo.kubeletVersion}"), strings.Join(slices.Repeat([]string{version}, o.nodes), " "))
	for _, name := range []string{"kube-controller-manager", "kube-scheduler", "kube-proxy"} {
		o.says(o.kubectl("logs", "--namespace=kube-system", "--selector=k8s-app="+name, "--tail=-1"), `version="`+version+`"`)
	}

	o.keepsAllRows()
	if after := containers(); after != before {
		o.t.Errorf("the database runs in the containers %s, want %s", after, before)
	}
	o.bastide(0, "plan", o.Stage.Env, "--exit-code")
}

// switchOver moves the primary, so that the roles in the last backup are outdated.
func (o operated) switchOver() {
	old, node := o.primary()
	o.kubectl("cordon", node)
	o.await("the switchover", func(now string) bool { return !strings.Contains(now, old) },
		"get", "--namespace=shop", "cluster/pg", "--output=jsonpath={.status.currentPrimary}")
	o.kubectl("uncordon", node)
	o.keepsAllRows()
}

// recoverKeptVolumes has rows that only the last primary contains: it serves its open connection for some seconds after
// the standby has stopped.
func (o operated) recoverKeptVolumes() {
	o.bastide(0, "backup", "create", o.Stage.Env)
	o.switchOver()
	last, _ := o.primary()
	o.kubectl("delete", "namespace", "shop")

	o.t.Log(o.bastide(0, "restore", o.Stage.Env, "--namespace", "shop", "--yes"))
	o.keepsAllRows()
	o.hasPrimary(last)
	o.bastide(0, "status", o.Stage.Env)
}

// hasPrimary fails unless the client writes to this instance.
func (o operated) hasPrimary(want string) {
	o.acknowledged()
	if got, _ := o.primary(); got != want {
		o.t.Errorf("%s is the primary, want %s", got, want)
	}
}

// recoverDeletedDatabase follows the advice of status, in a namespace that still exists.
func (o operated) recoverDeletedDatabase() {
	o.bastide(0, "backup", "create", o.Stage.Env)
	volume := o.field("pvc/pg-1", "{.spec.volumeName}", "--namespace=shop")
	o.kubectl("delete", "--namespace=shop", "cluster/pg")
	o.kubectl("wait", "--namespace=shop", "--for=delete", "pvc/pg-1", "pvc/pg-2", "--timeout=1h")

	flags := "--namespace shop --claim pg-1 --volume " + volume
	o.says(o.bastide(0, "status", o.Stage.Env), flags)
	said := o.bastide(3, append([]string{"restore", o.Stage.Env, "--yes"}, strings.Fields(flags)...)...)
	o.follow(said, "with their volumes: run", "--yes")
	o.keepsAllRows()
}

// restoreClaims asks for one claim, and follows the prompt's advice instead of confirming.
func (o operated) restoreClaims() {
	inPoint, _ := o.primary()
	o.switchOver()
	primary, _ := o.primary()
	command := []string{"restore", o.Stage.Env, "--namespace", "shop", "--claim", primary}
	said := o.bastide(3, command...)
	if cloned := regexp.MustCompile(`--point (\S+) for the new one`).FindStringSubmatch(said); cloned != nil {
		said = o.bastide(3, append(command, "--point", cloned[1])...)
	}
	o.t.Log(said)
	o.says(said, "This is unsafe")

	o.follow(said, "To restore them together, run", "--confirm", "life")
	o.hasPrimary(inPoint)
}

// follow runs the command that a text gives after some words.
func (o operated) follow(text, words string, flags ...string) {
	o.t.Helper()
	found := regexp.MustCompile(words + " `bastide ([^`]+)`").FindStringSubmatch(text)
	if found == nil {
		o.t.Fatalf("no command follows %q", words)
	}

	o.t.Log(o.bastide(0, append(strings.Fields(found[1]), flags...)...))
}

func (o operated) restoreNamespace() {
	o.kubectl("delete", "namespace", "shop")
	o.t.Log(o.bastide(0, "restore", o.Stage.Env, "--namespace", "shop", "--point", "latest", "--yes"))
}

func (o operated) restorePoint() {
	o.loseServer("life-cp-1") // a real node cannot be reset
	said := o.bastide(0, "restore", o.Stage.Env, "--point", "latest", "--confirm", "life")

	o.t.Log(said)
	if strings.Contains(said, "The add-on cnpg") {
		o.t.Error("the restore takes the operator's chart for changed")
	}
}

//go:build linux && soak

package e2e

import (
	"regexp"
	"strings"
	"time"
)

func (o operated) standby() string {
	primary, _ := o.primary()
	return map[string]string{"pg-1": "pg-2", "pg-2": "pg-1"}[primary]
}

// inFolder runs a script in the main folder of an instance.
func (o operated) inFolder(instance, script string) {
	o.kubectl("exec", "--namespace=shop", "--container=postgres", instance, "--", "sh", "-ec", "cd $PGDATA; "+script)
}

func (o operated) deleteAndRestore() string {
	o.kubectl("delete", "namespace", "shop")
	said := o.bastide(0, "restore", o.Stage.Env, "--namespace", "shop", "--yes")
	o.t.Log(said)
	return said
}

// recoverLaterInstance has a primary whose claim is in no etcd snapshot.
func (o operated) recoverLaterInstance() {
	scale := func(to string) { o.kubectl("scale", "--namespace=shop", "cluster/pg", "--replicas="+to) }
	later := o.standby()
	scale("1")
	o.kubectl("wait", "--namespace=shop", "--for=delete", "pvc/"+later, "--timeout=1h")
	o.bastide(0, "backup", "create", o.Stage.Env)

	scale("2")
	o.keepsAllRows()
	o.switchOver()

	o.says(o.deleteAndRestore(), "has 2 instances instead of 1")
	o.keepsAllRows()
	o.hasPrimary(later)
}

// recoverSlowPrimary moves the primary's socket. To the operator, that looks like a long replay of its log.
func (o operated) recoverSlowPrimary() {
	const configure = "busybox chmod 600 postgresql.auto.conf; echo >postgresql.auto.conf "
	primary, _ := o.primary()
	standby := o.standby()
	o.bastide(0, "backup", "create", o.Stage.Env)
	o.inFolder(primary, configure+`"unix_socket_directories = '/run'"`)

	o.deleteAndRestore()

	o.await("the standby", func(ready string) bool { return ready == "true" },
		"get", "--namespace=shop", "pod/"+standby, "--output=jsonpath={.status.containerStatuses[0].ready}")
	decision := regexp.MustCompile(`without triggering a switchover|primary isn't healthy`)
	since := "--since-time=" + time.Now().Add(5*time.Second).Format(time.RFC3339)
	o.await("the operator's decision", decision.MatchString,
		"logs", "--namespace=cnpg-system", "--selector=app.kubernetes.io/name=cloudnative-pg", "--tail=20", since)
	o.says(o.field("cluster/pg", "{.status.targetPrimary}", "--namespace=shop"), primary)

	o.inFolder(primary, configure)
	o.kubectl("delete", "--namespace=shop", "pod/"+primary)
	o.keepsAllRows()
	o.hasPrimary(primary)
}

// recoverEmptyStandby follows the advice for a standby whose volume lacks a database.
func (o operated) recoverEmptyStandby() {
	o.bastide(0, "backup", "create", o.Stage.Env)
	o.inFolder(o.standby(), "busybox rm global/pg_control")

	command := regexp.MustCompile("clone it again, run `bastide kubectl \\S+ ([^`]+)`").FindStringSubmatch(o.deleteAndRestore())
	if command == nil {
		o.t.Fatal("the restore does not say how to replace the standby")
	}

	o.kubectl(strings.Fields(strings.ReplaceAll(command[1], "'", ""))...)
	o.keepsAllRows()
	o.bastide(0, "status", o.Stage.Env)
}

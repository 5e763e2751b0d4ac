//go:build cluster || soak

package addons

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
)

// edition is one release of an application: the options that are switched on, with a value from 1 to 3.
type edition map[string]int

// releaseOptions are the parts of an application that releases add, change and remove.
var releaseOptions = strings.Fields(`variable flag twice probe limits sidecar volume label hook strategy
	token setting service port store claim renamed replicas autoscaler generated import cron migrate`)

// changed returns a version in which up to three options differ.
func (v edition) changed(random *rand.Rand) edition {
	next := maps.Clone(v)
	for range 1 + random.IntN(3) {
		option := releaseOptions[random.IntN(len(releaseOptions))]
		next[option] = max(0, random.IntN(6)-2)
	}
	return next
}

// when returns a text with the value of an option in place of #, or nothing if the option is off.
func (v edition) when(option, text string) string {
	if v[option] == 0 {
		return ""
	}
	return strings.ReplaceAll(text, "#", fmt.Sprint(v[option]))
}

// web is the name of the Deployment.
func (v edition) web() string { return "web" + v.when("renamed", "-#") }

// objects returns the manifests of a version.
func (v edition) objects() []string {
	const selector = "selector: {matchLabels: {app: shop}}"
	volume := []string{"emptyDir: {}", "configMap: {name: settings}", "secret: {secretName: tokens}",
		"persistentVolumeClaim: {claimName: uploads}"}[v["volume"]]
	main := "{name: main, image: shop, env: [{name: MODE, value: shop}" + v.when("variable", ", {name: DEBUG, value: v#}") +
		v.when("flag", ", {name: FLAG, value: v#}") + "]" +
		v.when("generated", ", envFrom: [{configMapRef: {name: generated-#}}]") +
		v.when("probe", ", livenessProbe: {httpGet: {port: 8#}}") +
		v.when("limits", ", resources: {limits: {memory: #Gi}}") +
		v.when("hook", ", lifecycle: {preStop: {exec: {command: [sleep, '#']}}}") + "}"

	// Helm and kubectl cannot change a list with a repeated name reliably, so its container never changes.
	others := v.when("twice", ", {name: twice, image: log, env: [{name: LOG, value: info}, {name: LOG, value: debug}]}") +
		v.when("sidecar", ", {name: sidecar, image: proxy#, ports: [{containerPort: 900#}]}")

	replicas := v.when("replicas", ", replicas: #")
	if v["autoscaler"] != 0 {
		replicas = ""
	}

	return slices.DeleteFunc([]string{
		v.when("generated", "{apiVersion: v1, kind: ConfigMap, metadata: {name: generated-#}, data: {main: g#}}"),
		v.when("import", "{apiVersion: batch/v1, kind: Job, metadata: {name: import}, spec: "+v.run("import#")+"}"),
		v.when("cron", "{apiVersion: batch/v1, kind: CronJob, metadata: {name: report}, spec: {schedule: '0 0 # 1 *', suspend: true, "+
			"jobTemplate: {spec: "+v.run("report")+"}}}"),
		v.when("autoscaler", "{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: web}, spec: {"+
			"scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: "+v.web()+"}, minReplicas: #, maxReplicas: #}}"),
		"{apiVersion: v1, kind: Secret, metadata: {name: tokens}, data: {main: bWFpbg==" + v.when("token", ", guest: abc#") + "}}",
		"{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {main: a" + v.when("setting", ", color: c#") + "}}",
		"{apiVersion: apps/v1, kind: Deployment, metadata: {name: " + v.web() + ", labels: {app: shop" +
			v.when("label", ", team: t#") + "}}, spec: {" + selector + replicas +
			v.when("strategy", ", strategy: {rollingUpdate: {maxSurge: #}}") +
			", template: {metadata: {labels: {app: shop}}, spec: {volumes: [{name: files, " + volume + "}], containers: [" +
			main + others + "]}}}}",
		v.when("service", "{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {ports: [{name: http, port: 8#}"+
			v.when("port", ", {name: admin, port: 9#}")+"]}}"),
		v.when("store", "{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: store}, spec: {"+selector+
			", template: {metadata: {labels: {app: shop}}, spec: {containers: [{name: main, image: store#}]}}, "+
			"volumeClaimTemplates: [{metadata: {name: data}, spec: {storageClassName: null, "+claimSize+"}}]}}"),
		v.when("claim", "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: uploads}, spec: {"+claimSize+"}}"),
	}, func(object string) bool { return object == "" })
}

// hooks returns what only the chart of a version has.
func (v edition) hooks() []string {
	return []string{v.when("migrate", hook("{apiVersion: batch/v1, kind: Job, metadata: {name: migrate}, spec: "+v.run("migrate#")+"}",
		"pre-install,pre-upgrade", 0, ""))}
}

// run returns the spec of a Job.
func (v edition) run(image string) string {
	return "{template: {spec: {restartPolicy: Never, containers: [{name: main, image: " + image +
		v.when("generated", ", envFrom: [{configMapRef: {name: generated-#}}]") + "}]}}}"
}

const claimSize = "accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}"

// hotfix returns the arguments with which kubectl gives an option a value in the cluster.
func (v edition) hotfix(option string, value int) []string {
	fixed := edition{option: value}
	return strings.Fields(fixed.when("variable", "set env deployment/"+v.web()+" -c main DEBUG=v#") +
		fixed.when("flag", "set env deployment/"+v.web()+" -c main FLAG=v#") +
		fixed.when("limits", "set resources deployment/"+v.web()+" -c main --limits=memory=#Gi") +
		fixed.when("label", "label --overwrite deployment/"+v.web()+" team=t#") +
		fixed.when("token", `patch secret tokens --type=merge -p {"data":{"guest":"abc#"}}`) +
		fixed.when("setting", `patch configmap settings --type=merge -p {"data":{"color":"c#"}}`))
}

// hotfixOptions are the options that hotfix knows.
var hotfixOptions = strings.Fields("variable flag limits label token setting")

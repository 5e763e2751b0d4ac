//go:build cluster || soak

package addons

import "strings"

func nodeDiesDuringARollout(b *bench) {
	b.chart("shop", "dying", deployment("web"))
	b.up()
	b.applyAs("test", "", "{apiVersion: v1, kind: Node, metadata: {name: dying-1}}")
	b.applyAs("test", "dying", "{apiVersion: v1, kind: ServiceAccount, metadata: {name: default}}",
		"{apiVersion: v1, kind: Pod, metadata: {name: web-1, labels: {a: b}}, "+
			"spec: {nodeName: dying-1, containers: [{name: c, image: c}]}}")

	b.chart("shop", "dying", strings.Replace(deployment("web"), "image: c", "image: d", 1))
	b.stalls = "web"
	var waits []string
	b.said = func(text string) {
		if !strings.Contains(text, "is not ready yet") {
			return
		}

		waits = append(waits, text)
		if len(waits) == 1 {
			b.edit("test", "/api/v1/nodes/dying-1/status", `{"status":{"conditions":[{"type":"Ready","status":"Unknown"}]}}`)
		} else {
			b.finish("/apis/apps/v1/namespaces/dying/deployments/web")
		}
	}
	b.up()

	b.says(waits[0], "!does not report")
	b.says(waits[1], "the node dying-1 does not report to Kubernetes", "bastide status")
}

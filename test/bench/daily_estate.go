package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

const (
	shopChart       = "test/bench/testdata/shop"
	storeNamespace  = "store"
	objectsPerStore = 48 // besides its StatefulSet
)

const storeWorkload = `---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: %[1]s}
spec:
  selector: {matchLabels: {app: %[1]s}}
  template:
    metadata: {labels: {app: %[1]s}}
    spec:
      containers: [{name: store, image: "example.org/store:1", volumeMounts: [{name: data, mountPath: /data}]}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 5Gi}}}
`

// writeApplications adds a chart and a manifest for each unit of scale. Each chart has its own namespace. The manifests
// have a claim each, and share a namespace, so that its restore grows with the estate.
func writeApplications(env string, scale int) error {
	if err := os.CopyFS(filepath.Join(env, "shop"), os.DirFS(shopChart)); err != nil {
		return err
	}
	var charts, manifests []string
	for i := range scale {
		shop := shopName(i)
		store := storeName(i)
		charts = append(charts,
			fmt.Sprintf("{name: %s, namespace: %[1]s, path: shop, valuesFiles: [%[1]s.yaml]}", shop))
		manifests = append(manifests,
			fmt.Sprintf("{name: %s, namespace: %s, files: [%[1]s.yaml]}", store, storeNamespace))

		if err := writeBeside(env, shop, imageValues(shopImage(0))); err != nil {
			return err
		}
		objects := fmt.Sprintf(storeWorkload, store) + inertObjects(store, objectsPerStore, kinds)
		if i == 0 { // version 0.8.0 does not create it
			objects += "---\n{apiVersion: v1, kind: Namespace, metadata: {name: " + storeNamespace + "}}\n"
		}
		if err := writeBeside(env, store, objects); err != nil {
			return err
		}
	}
	return addToFile(env, fmt.Sprintf("addons: {storage: {enabled: true}, charts: [%s], manifests: [%s]}",
		strings.Join(charts, ", "), strings.Join(manifests, ", ")))
}

func shopName(i int) string           { return fmt.Sprintf("shop-%d", i) }
func storeName(i int) string          { return fmt.Sprintf("store-%d", i) }
func shopImage(release int) string    { return fmt.Sprintf("example.org/shop:%d", release) }
func imageValues(image string) string { return "image: " + image + "\n" }

// writeBeside writes NAME.yaml into a folder.
func writeBeside(folder, name, text string) error {
	return os.WriteFile(filepath.Join(folder, name+".yaml"), []byte(text), 0o600)
}

// inertObjects returns a manifest whose objects name no namespace, and have these kinds in turn and the label set=NAME.
func inertObjects(name string, count int, of []string) string {
	var text strings.Builder
	for i := range count {
		fmt.Fprintf(&text, "---\n{metadata: {name: %s-%d, labels: {set: %[1]s}}, %[3]s}\n", name, i, of[i%len(of)])
	}
	return text.String()
}

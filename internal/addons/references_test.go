package addons

import (
	"testing"

	"bastide/internal/addons/object"
)

func TestReferencesFollowTheNamesOfFields(t *testing.T) {
	secret := object.NewRef("v1", "Secret", "shop", "a")
	settings := object.NewRef("v1", "ConfigMap", "shop", "a")
	for _, c := range []struct {
		spec             string
		secret, settings bool
	}{
		{"listeners: [{tls: {certificateRefs: [{name: a}]}}]", true, false},
		{"listeners: [{tls: {certificateRefs: [{name: a, namespace: other}]}}]", false, false},
		{"validation: {caCertificateRefs: [{kind: ConfigMap, name: a}]}", false, true},
		{"basicAuth: {secret: a}", true, false},
		{"basicAuth: {password: {name: a, key: b}}", true, true},
		{"configMaps: [a]", false, true},
		{"volumes: [{name: b, csi: {nodePublishSecretRef: {name: a}}}]", true, false},
		{"volumes: [{name: b, projected: {sources: [{configMap: {name: a}}]}}]", false, true},
		{"env: [{name: b, valueFrom: {secretKeyRef: {name: a, key: b}}}]", true, false},
		{"volumes: [{name: a, secret: {secretName: b, items: [{key: a, path: a}]}}]", false, false},
		{"secretStoreRef: {name: a}, data: [{secretKey: a}]", false, false},
	} {
		named := referencesOf(decodeOne(t, "{apiVersion: example.org/v1, kind: Site, metadata: {name: a, namespace: shop}, spec: {"+c.spec+"}}"))
		if named.has(secret) != c.secret || named.has(settings) != c.settings {
			t.Errorf("%s names %v", c.spec, named)
		}
	}
}

func TestAPartitionKeepsOldPods(t *testing.T) {
	for partition, want := range map[string]bool{"0": false, "2": true} {
		set := decodeOne(t, "{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: a}, "+
			"spec: {updateStrategy: {rollingUpdate: {partition: "+partition+"}}}}")
		if keepsOldPods(set) != want {
			t.Errorf("the partition %s: want %v", partition, want)
		}
	}
}

//go:build cluster || soak

package addons

import (
	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/plan"
)

const brokers = `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: brokers.example.org}
spec:
  group: example.org
  scope: Namespaced
  names: {kind: Broker, plural: brokers}
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              required: [size]
              properties:
                size: {type: integer}
                tuning: {type: object, properties: {threads: {type: integer}}}
                mode: {type: string, default: fast}
                limit: {type: integer, nullable: true, default: 5}
                queues: {type: array, items: {type: object, properties: {name: {type: string}, ttl: {type: integer}}}}
                tags: {type: object, additionalProperties: {type: string}}
                weights: {type: object, additionalProperties: {type: integer, default: 1}}
                extra: {type: object, additionalProperties: true}
                values: {type: object, x-kubernetes-preserve-unknown-fields: true, properties: {known: {type: string}}}
`

// emptyKeys compares what up stores with what the API server makes of a create, which Helm 3 sends.
func emptyKeys(b *bench) {
	const uri = "/apis/example.org/v1/namespaces/mail/brokers"
	broker := func(name, spec string) string {
		return "{apiVersion: example.org/v1, kind: Broker, metadata: {name: " + name + ", annotations: null}, spec: {" + spec + "}}"
	}
	b.chart("brokers", "brokers", brokers)

	for _, spec := range []string{
		"tuning: null, mode: null, limit: null, unknown: null, queues: [{name: a, ttl: null}], tags: {a: null, b: c}, " +
			"weights: {a: null}, extra: {a: null}, values: {known: null, free: null, deep: {free: null}}",
		"tuning: {threads: 4}, mode: slow, queues: [{name: a}]",
		"tuning: null, mode: null, queues: null",
		"tuning: {threads: 4}",
		"tuning: {threads: null}",
		"tuning: {threads: 4}, tags: {a: b}",
		"tuning: {}, tags: {}, mode: slow",
		"tuning: null",
	} {
		b.chart("mail", "mail", broker("mail", "size: 1, "+spec))
		b.up()

		var created kube.Object
		sent := must(kube.Decode([]byte(broker("by-helm", "size: 1, "+spec))))(b.t)[0]
		succeed(b.t, b.api.Create(b.t.Context(), uri, true, sent.Object, &created))
		b.says(text(b.find(uri + "/mail").Object["spec"]), text(created.Object["spec"]))
	}
	if read := b.asReader()["mail"]; read.Op != plan.Keep || len(read.Uncompared) > 0 {
		b.t.Errorf("a reader's plan is %+v", read)
	}

	l, _, _ := b.survey(b.t.Context())
	stored := storedObjects{}
	for _, o := range []*kube.Object{b.find(uri + "/mail"), b.find("/api/v1/namespaces/mail")} {
		stored[object.RefOf(o).Key()] = o
	}
	if diff := stored.compare(findAddOn(l.Wanted.all, "mail"), inventory{}, nil, dependenciesOf(b.estate, l.Wanted.all)); diff.How != "" {
		b.t.Errorf("the unchanged add-on %s", diff.How)
	}

	b.chart("mail", "mail", broker("mail", "size: null"))
	b.says(b.plan(), "refuse mail", "spec.size: Required value")

	b.chart("mail", "mail", broker("mail", "size: 2, mode: null")) // it is accepted, so it is sent as it is
	b.up()
	b.says(text(b.find(uri+"/mail").GetManagedFields()), "f:mode")
}

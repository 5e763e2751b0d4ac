// Package estate is the environment file: its types, how it is decoded, its
// defaults, its validation and its schema. It opens no connection. It reads
// the file and the files that it names, and only SetVersion writes.
//
// # Add a built-in add-on
//
// A built-in add-on that is one Helm chart needs its section in the file's type, and one row in [ChartAddons]. All
// other code ranges over that table: validation, spellings, files of values, secrets, addons.lock, plan and up. The
// steps add a chart called node-agent. Paths begin at the root of the repository.
//
// 1. In internal/estate/types_addons.go, give [Addons] a field, and give the field a type with exactly these four
// fields in this order. The comments become descriptions in the schema and the manual. Write the default version as the
// chart's repository does, with or without a v.
//
//	// node-agent, which reports on each node.
//	NodeAgent NodeAgent `yaml:"nodeAgent"`
//
//	// NodeAgent reports what happens on each node.
//	type NodeAgent struct {
//		// Installs the add-on.
//		Enabled *bool `yaml:"enabled" estate:"default=false"`
//		// The version of the chart at `https://charts.example.org`.
//		Version string `yaml:"version" estate:"default=1.2.3"`
//		// Chart values, which override those that bastide sets.
//		Values map[string]any `yaml:"values"`
//		// Values files. Later files override earlier ones, and `values` overrides all files.
//		ValuesFiles []string `yaml:"valuesFiles"`
//	}
//
// 2. In internal/estate/chart_addons.go, add the row to the end of ChartAddons. If bastide has to give values to the
// chart, also set the row's field settings to a function like those in chart_addons_settings.go. Prefer a namespace
// that begins with kube-: any other is taken away from tenants, so a file whose tenant has that name becomes invalid.
//
//	{
//		Name:       "node-agent",
//		Key:        "nodeAgent",
//		Repository: "https://charts.example.org",
//		Namespace:  "kube-system",
//	},
//
// Add the version's field to Programs in internal/estate/programs.go, and its upstream to defaults in
// tools/pins/pins.go. In test/dataloss/surface/reasons_test.go, add addons.nodeAgent.* after addons.metricsServer.*.
//
// 3. Give the simulated region a stand-in for the chart, so that a rehearsal works offline. The simulator shares no
// table with the product. In internal/sim/charts/standin/standin.go, add the repository's host and the chart's name to
// the map charts:
//
//	{"charts.example.org", "node-agent"}: nil,
//
// In the same folder, write templates/node-agent.yaml, with one line for each main workload of the real chart:
//
//	{{- include "part" (list . "Deployment" "node-agent") }}
//
// 4. Name the add-on in docs/add-ons.md, under "Enable a built-in add-on", and among the stand-ins in
// docs/simulator.md. The next step writes its fields into docs/estate-file.md.
//
// 5. Add the new fields to the list of what later releases have to keep, and run the tests. They range over the table,
// so only a function for settings needs a new test.
//
//	make generate
//	make quick ALSO='./internal/addons ./tools/pins ./test/dataloss/surface'
package estate

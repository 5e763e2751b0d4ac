//go:build linux

package metal

import (
	_ "embed"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
)

//go:embed cilium_agent.sh
var ciliumLauncher string

// ciliumScripts are those that the chart starts. Nodes of the region have no old state to clean up.
var ciliumScripts = map[string]string{
	"/usr/bin/cilium-agent": ciliumLauncher,
	"/init-container.sh":    "#!/bin/bash\n",
	"/cni-uninstall.sh":     "#!/bin/bash\n",
	"/install-plugin.sh": `#!/bin/bash -e
cp /usr/bin/cilium-cni /host/opt/cni/bin/.cilium-cni
mv /host/opt/cni/bin/.cilium-cni /host/opt/cni/bin/cilium-cni
`,
}

// iptablesNames are the commands of xtables.
var iptablesNames = []string{"iptables", "iptables-save", "iptables-restore", "ip6tables", "ip6tables-save",
	"ip6tables-restore"}

// realCilium are the images of the real agent and operator; none if a program is missing.
func (o Options) realCilium() map[string]image {
	if len(missingForCilium(o.Programs)) > 0 {
		return nil
	}
	const operator = "cilium-operator-generic"
	agent := image{entry: []string{"/usr/bin/cilium-dbg"}, alike: true, texts: ciliumScripts,
		files: datapath(o.Programs["cilium-agent"]),
		links: map[string]string{"/bin": "usr/bin", "/var/run": "../run", "/usr/bin/sh": "bash",
			"/usr/bin/clang": "clang-19"}}
	for _, name := range slices.Concat(ciliumBuilt, ciliumPackaged) {
		agent.files["/usr/bin/"+name] = o.Programs[name]
	}
	delete(agent.files, "/usr/bin/"+operator)
	delete(agent.files, "/usr/bin/cilium-agent")
	agent.files["/usr/libexec/cilium-agent"] = o.Programs["cilium-agent"]
	for _, name := range iptablesNames {
		agent.links["/usr/bin/"+name] = xtables
	}
	for _, file := range iptablesExtensions() {
		agent.files[file] = file
	}
	return map[string]image{
		path.Base(CiliumImage): agent,
		path.Base(CiliumOperatorImage): {entry: []string{"/usr/bin/" + operator}, alike: true,
			files: map[string]string{"/usr/bin/" + operator: o.Programs[operator]}},
	}
}

// datapath lists the C sources that the agent compiles, by their path in its image. tools/build.sh puts them
// next to the agent.
func datapath(agent string) map[string]string {
	dir := filepath.Join(filepath.Dir(agent), "cilium-bpf")
	out := map[string]string{}
	_ = fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		// the agent names what is missing
		if err == nil && !entry.IsDir() {
			out["/var/lib/cilium/bpf/"+name] = filepath.Join(dir, name)
		}
		return err
	})
	return out
}

// iptablesExtensions are the libraries that iptables loads for its matches and targets.
func iptablesExtensions() []string {
	files, _ := filepath.Glob("/usr/lib/*/xtables/lib[xi]*.so")
	return files
}

// ciliumRoot is what a node's root file system needs for the real Cilium: a way to its plug-in, and iptables
// for portmap, as Talos has.
func (o Options) ciliumRoot() (files, links map[string]string) {
	if len(missingForCilium(o.Programs)) > 0 {
		return nil, nil
	}
	files = map[string]string{"usr/bin/" + xtables: o.Programs[xtables]}
	links = map[string]string{}
	for _, file := range slices.Concat(iptablesExtensions(), linked(o.Programs[xtables])) {
		files[file] = file
	}
	for _, name := range iptablesNames {
		links["usr/bin/"+name] = xtables
	}
	links["usr/lib/cni/cilium-cni"] = "/opt/cni/bin/cilium-cni"
	return files, links
}

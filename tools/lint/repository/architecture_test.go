package repository

import (
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// room says which other rooms of the house a room may lean on, and why no
// others. What is not listed is not allowed.
type room struct {
	may []string
	why string
}

// house is the direction of imports. "sim/" stands for every room under it. A package
// without a row has that of the folder around it.
var house = map[string]room{
	"outcome":          {nil, "every room explains itself with it, so it leans on none"},
	"tier":             {nil, "only tests use it, and it knows nothing of the product"},
	"outcome/shell":    {nil, "every package may quote a command with it, so it imports none"},
	"outcome/trace":    {nil, "every client logs its calls with it, so it knows none of them"},
	"secretref":        {[]string{"estate", "estate/kustomize", "outcome"}, "it fills given values into texts; it cannot read a secret itself"},
	"vault/keyvar":     {nil, "it reads a private key from a variable, and knows no use of it"},
	"outcome/mask":     {nil, "every package may hide what users supply with it, so it imports none"},
	"atomicfile":       {nil, "every package writes files with it, so it imports none"},
	"outcome/words":    {nil, "every package writes messages with it, so it imports none"},
	"input":            {nil, "every package reads users' files with it, so it imports none"},
	"poll":             {nil, "it waits for anything, so it knows nothing that is waited for"},
	"talos/quorum":     {nil, "arithmetic: values in, values out"},
	"estate/component": {nil, "what a program of Kubernetes takes is that program's own word"},
	"estate/kustomize": {[]string{"outcome"}, "it builds local files, and knows no estate and no secret"},
	"estate/cilium":    {[]string{"estate", "outcome"}, "what Cilium needs follows from the file alone"},
	"estate/tenant":    {[]string{"estate"}, "what tenants may do follows from the file and the database's address"},
	"estate/rbac":      {[]string{"estate"}, "what people may do follows from the file alone"},
	"estate/firewall":  {[]string{"estate", "estate/cilium"}, "who may reach which port follows from the file and a few addresses"},
	"estate":           {[]string{"outcome", "estate/component", "estate/kustomize"}, "the file is read without knowing what will be built from it"},
	"plan/blueprint":   {[]string{"estate", "estate/firewall"}, "a pure function of the file; it must not be able to ask the cloud"},
	"plan":             {[]string{"plan/blueprint", "estate", "outcome/advice"}, "pure comparison; it must not be able to change what it compares"},
	"plan/price":       {[]string{"estate", "plan/blueprint", "plan"}, "arithmetic over a plan; prices are given to it"},
	"ui/picture":       {[]string{"plan/blueprint", "plan", "estate", "estate/firewall"}, "it draws values and can ask nobody"},
	"scaleway/tofu": {
		[]string{"plan/blueprint", "plan", "estate"}, "it writes values as text; it must not be able to ask the cloud or to see a secret",
	},
	"estate/iam":     {[]string{"estate"}, "which rights an estate needs follows from the file alone; nobody here may ask for any"},
	"vault":          {[]string{"vault/keyvar", "estate", "outcome"}, "few may touch secrets, and secrets need nobody"},
	"talos/snapshot": {[]string{"outcome"}, "it opens a file and says what is in it"},
	"image": {
		[]string{"outcome/trace", "outcome"}, "bytes in, bytes out: what a disk image is does not depend on who offers it or where it goes",
	},
	"door": {[]string{"vault/keyvar", "estate", "outcome"}, "a way in knows addresses and keys, not what is behind them"},
	"scaleway": {[]string{"plan/blueprint", "plan", "plan/price", "estate", "outcome", "vault"},
		"the cloud layer knows nothing of Talos; it makes the passwords of databases"},
	"scaleway/api": {[]string{"outcome/trace", "estate", "outcome"},
		"how calls are made, repeated, waited for and explained is the same for all resources, so it knows none"},
	"scaleway/objects": {[]string{"scaleway/api", "plan/blueprint", "estate", "outcome", "vault"},
		"it speaks to object storage, here or at another provider, and knows nothing that is kept there"},
	"scaleway/resources": {[]string{"scaleway/api", "estate"},
		"it reads and waits for any resource, and cannot tell whose it is; of the file it knows only how sizes are written"},
	"scaleway/identity": {[]string{"scaleway/api", "scaleway/resources", "plan/blueprint", "estate", "outcome", "vault"},
		"it reads rights and credentials, and knows no plan and no inventory"},
	"scaleway/offers": {[]string{"scaleway/api", "plan/blueprint", "plan/price", "estate", "outcome"},
		"it reads what is sold, and knows no resource that exists"},
	"scaleway/metalboot": {[]string{"scaleway/api", "scaleway/resources", "plan/blueprint", "outcome"},
		"it boots the server that it is given, and knows no estate"},
	"scaleway/backends": {[]string{"scaleway/api", "scaleway/resources", "plan/blueprint"},
		"it moves servers in and out of load balancers, and its caller says which belong to the estate"},
	"store": {[]string{"scaleway/api", "scaleway/objects", "plan/blueprint", "outcome"},
		"it stores bytes in the estate's bucket; it knows no secret and no plan"},
	"incluster":            {[]string{"estate", "kube", "outcome", "vault"}, "it is a contract between two builds, so it has formats and no decisions"},
	"workload/cnpg":        {[]string{"kube", "outcome/advice"}, "it knows one operator, and nothing of estates or backups"},
	"workload/localvolume": {[]string{"estate", "kube"}, "it reads one label, and asks neither Talos nor the cloud"},
	"workload/spread": {[]string{"estate", "kube", "outcome/advice"},
		"it knows one rule for the scheduler, and neither drains nor evicts"},
	"addons": {[]string{"incluster", "edge", "workload/localvolume", "workload/cnpg", "workload/spread",
		"secretref", "outcome/trace", "vault", "estate/cilium", "estate/firewall", "estate/rbac", "estate/tenant", "plan/blueprint",
		"plan", "estate", "kube", "outcome"}, "it applies objects to any cluster that it is given"},
	"addons/object": {[]string{"kube", "plan"}, "all parts of the add-ons name objects with it, so it knows none of them"},
	"addons/hooks": {[]string{"addons/chart", "addons/object", "kube", "plan"},
		"it decides which hooks are due, and applies none"},
	"addons/tenants": {[]string{"addons/object", "estate", "estate/tenant", "kube", "outcome", "plan", "plan/blueprint"},
		"it reads the cluster, and changes it only through the rollout that it is given"},
	"addons/takeover": {[]string{"addons/argo", "addons/hooks", "addons/object", "estate", "estate/cilium", "kube", "outcome"},
		"it knows only the programs of which a cluster can have one"},
	"addons/argo":     {[]string{"addons/object", "estate", "kube", "outcome"}, "it only reads what Argo CD has"},
	"addons/restored": {[]string{"addons/object", "kube", "outcome", "plan", "workload/cnpg"}, "it only reads, and knows no add-on"},
	"kube":            {[]string{"outcome/trace", "outcome/advice"}, "it speaks to any Kubernetes API, and knows neither who runs it nor what for"},
	"talos": {[]string{"outcome/trace", "estate/component", "plan/blueprint", "plan", "estate", "kube", "outcome", "talos/quorum", "talos/snapshot",
		"vault", "tier", "workload", "workload/spread", "edge"}, "the cluster layer knows nothing of Scaleway"},
	"edge": {[]string{"estate", "kube", "outcome", "plan", "plan/blueprint", "workload/spread"},
		"it asks any Kubernetes API and is given the cloud that leads visitors; it knows neither Talos nor Scaleway"},
	"workload": {[]string{"estate", "kube", "outcome", "plan", "plan/blueprint", "workload/spread"},
		"it drains the nodes of any Kubernetes cluster, and must not be able to ask Talos or the cloud"},
	"talos/config": {[]string{"secretref", "estate/cilium", "estate/firewall", "estate/component", "plan/blueprint", "plan", "estate",
		"outcome", "vault"},
		"a machine configuration follows from the file, the secrets and a few addresses; it must not be able to ask a node"},
	"talos/reach": {[]string{"estate", "kube", "outcome", "outcome/trace", "plan", "plan/blueprint", "talos/config", "vault"},
		"it connects to nodes and to Kubernetes, and knows nothing that is done there"},
	"talos/etcd": {[]string{"estate", "outcome", "plan", "talos/config", "talos/quorum", "talos/reach", "talos/snapshot"},
		"it asks only Talos, because etcd has to be repaired while Kubernetes is down"},
	"talos/health": {[]string{"estate", "estate/component", "kube", "outcome", "talos/reach"},
		"it judges a node as it runs, and knows no plan"},
	"talos/rekey": {[]string{"edge", "estate", "kube", "outcome", "talos/config", "talos/reach", "vault", "workload",
		"workload/spread"},
		"it changes objects of Kubernetes; the nodes get their new secrets from a plan"},
	"talos/logs": {[]string{"estate", "kube", "talos/config", "talos/reach"}, "it only reads, and knows no plan"},
	"plan/run":   {[]string{"estate", "plan/blueprint", "plan", "outcome"}, "it walks any plan with any executor"},
	"rehearsal/supply": {[]string{"image/fetch", "image/format", "outcome", "outcome/trace", "sim/program"},
		"it gets programs for the simulated region, and knows no estate"},
	"image/factory": {
		[]string{"outcome/trace", "estate", "outcome"}, "it asks one service about what the file names; bytes of images are not its business",
	},
	"image/images": {[]string{"image", "image/factory", "store", "scaleway", "talos", "plan/blueprint", "plan", "estate", "outcome"},
		"which images there are and what keeps them concerns the bucket, the cloud and the nodes; it opens none of them itself"},
	"image/podimage": {[]string{"scaleway/api", "estate", "outcome"}, "it puts a binary into a registry, and knows no cluster that runs it"},
	"image/rescue": {[]string{"door", "image/factory", "plan/blueprint", "plan", "estate", "outcome"},
		"it writes disks over SSH; the cloud that boots the server is given to it"},
	"ui": {[]string{"plan/blueprint", "plan", "plan/price", "outcome"}, "it prints values and fetches none"},
	"ui/report": {[]string{"plan/blueprint", "outcome", "ui/picture", "plan/price", "talos/quorum", "ui"},
		"it shows what a command printed, and can ask nobody"},
	"preflight": {[]string{"plan/blueprint", "door", "estate", "estate/iam", "outcome", "outcome/trace", "plan", "plan/price", "scaleway"},
		"it only reads, and asks no node; the session gives it what is on this machine"},
	"team": {[]string{"door", "estate", "estate/rbac", "outcome", "plan", "plan/blueprint", "scaleway", "store", "talos/config", "vault"},
		"it is a layer: it writes the files of people, and the session gives it the user's keys"},
	"alert":      {[]string{"outcome/trace", "outcome/problem"}, "it tells any receiver of any problem; it can read no estate and needs no key"},
	"autoscaler": {[]string{"estate"}, "it speaks the cluster autoscaler's protocol; the command gives it the functions that change nodes"},
	"rehearsal": {[]string{"secretref", "addons/source", "plan/blueprint", "estate/iam", "estate/cilium", "outcome", "estate", "vault", "door", "sim",
		"sim/metal", "kube"},
		"it runs this program as a user would and must not reach into it; it copies the cache of charts, and takes paths from kube"},
	"session": {[]string{"kube", "edge", "incluster", "image/podimage",
		"team", "secretref", "preflight", "addons", "outcome", "estate", "plan/blueprint", "plan", "plan/price", "plan/run",
		"talos/quorum", "vault", "door",
		"scaleway", "store", "image/factory", "image/images", "image/rescue", "talos"},
		"it holds the connections and reads the estate; it knows no command and prints nothing"},
	"daemon":           {[]string{"outcome"}, "it repeats any function, and serves any metrics"},
	"estate/checkout":  {[]string{"outcome"}, "it asks git and the variables of CI, and knows no estate"},
	"estate/gitignore": {[]string{"estate"}, "it keeps files out of git, and opens no secret"},
	"session/guard": {[]string{"session", "estate", "estate/iam", "outcome", "plan", "scaleway", "store"},
		"it writes the rules of the estate's bucket, and asks no node"},
	"secrets": {[]string{"session", "estate", "estate/gitignore", "outcome", "plan/blueprint", "scaleway", "secretref", "store", "talos/reach",
		"team", "vault"}, "it copies and compares the secrets bundle, and knows no command"},
	"backup": {[]string{"session", "secrets", "door", "estate", "image", "kube", "outcome", "plan", "plan/blueprint", "plan/price", "preflight",
		"scaleway", "store", "talos", "talos/snapshot", "team", "ui", "vault", "workload/cnpg"},
		"it is the library of backups: it takes and judges them, and asks the user nothing"},
	"operation": {[]string{"addons/restored", "session", "secrets", "backup/loss", "edge", "estate", "estate/gitignore",
		"image/factory", "image/images", "image/rescue",
		"kube", "outcome", "plan", "plan/blueprint", "plan/price", "plan/run", "preflight", "scaleway", "store", "talos", "team", "workload"},
		"it is the loop that asks and applies, and knows no command"},
	"command": {[]string{"operation", "backup", "secrets", "daemon", "session/guard", "estate/gitignore", "incluster",
		"workload/cnpg", "workload/spread",
		"workload", "team", "edge", "alert", "autoscaler", "kube", "secretref", "session", "preflight", "addons", "outcome",
		"outcome/trace", "estate", "estate/iam", "estate/tenant", "plan/blueprint", "plan", "plan/price", "plan/run", "vault", "door",
		"scaleway", "scaleway/tofu", "store", "image", "image/factory", "image/images", "image/rescue", "talos", "talos/quorum", "talos/snapshot",
		"image/podimage", "rehearsal", "sim", "rehearsal/supply", "ui", "ui/picture", "ui/report"},
		"each command has its folder here; it gets its flags as options, and knows no command line"},
	"command/restore/live": {[]string{"command", "operation", "backup", "secrets", "session", "addons", "scaleway", "store", "kube",
		"plan", "plan/blueprint", "outcome"},
		"it restores inside a running cluster, so it knows neither Talos nor the door"},
	"cli": {[]string{"command", "command/restore/live", "operation", "backup", "secrets", "estate/gitignore",
		"session", "estate", "outcome", "outcome/trace", "vault/keyvar", "ui",
		"ui/picture", "ui/report", "plan/blueprint", "plan", "plan/price", "plan/run", "estate/iam", "talos/quorum", "rehearsal", "sim", "sim/"},
		"commands have flags and printing only: they import commands and plain values, and no layer, store, door or secret"},
	"sim": {[]string{"estate", "sim/", "tier"}, "the simulator shares no logic with the product, or one mistake would hide in both"},
}

func TestImportsPointDownwards(t *testing.T) {
	t.Chdir(root)
	seen := map[string]bool{}
	err := filepath.WalkDir("internal", func(file string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") {
			return err
		}
		dir := strings.TrimPrefix(filepath.ToSlash(filepath.Dir(file)), "internal/")
		top := rowOf(dir)
		r, ok := house[top]
		if !ok {
			t.Errorf("%s: the room %q is not in the plan of the house; add it to architecture_test.go with a reason", file, top)
			return nil
		}
		seen[top] = true
		parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		for _, spec := range parsed.Imports {
			target, _ := strconv.Unquote(spec.Path.Value)
			if to, ok := strings.CutPrefix(target, "bastide/internal/"); ok && !allowed(top, r, to) {
				t.Errorf("%s imports %s: %s may not, because %s", file, path.Base(target), top, r.why)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for name := range house {
		if !seen[name] {
			t.Errorf("the plan of the house lists the room %q, which does not exist", name)
		}
	}
}

// rowOf is the nearest folder of a package that has a row.
func rowOf(dir string) string {
	for ; dir != "."; dir = path.Dir(dir) {
		if _, listed := house[dir]; listed {
			return dir
		}
	}
	return ""
}

// parts are rows that come with the package around them.
var parts = []string{"scaleway/api", "scaleway/objects", "talos/config",
	"talos/reach", "talos/etcd", "talos/health", "talos/rekey", "talos/logs",
	"scaleway/resources", "scaleway/identity", "scaleway/offers", "scaleway/metalboot", "scaleway/backends",
	"addons/object", "addons/hooks", "addons/tenants", "addons/argo", "addons/restored", "addons/takeover"}

func allowed(from string, r room, to string) bool {
	row := rowOf(to)
	if slices.Contains(parts, row) && !slices.Contains(r.may, row) {
		row = path.Dir(row)
	}
	forEverybody := slices.Contains([]string{"input", "atomicfile", "outcome/words", "outcome/shell", "outcome/mask", "poll", "poll/once",
		"estate/checkout"}, to)
	if to == from || row == from || (forEverybody && from != "sim") {
		return true
	}
	return slices.ContainsFunc(r.may, func(m string) bool {
		return to == m || row == m || strings.HasSuffix(m, "/") && strings.HasPrefix(to, m)
	})
}

// folders are all folders of internal, the lowest first. A package imports only from its own folder and lower ones.
var folders = []string{
	"tier", "input", "atomicfile", "outcome", "poll", "daemon",
	"estate", "sim", "secretref", "vault", "plan",
	"kube", "alert", "autoscaler", "door",
	"workload", "edge", "incluster",
	"scaleway", "store", "preflight", "addons", "talos", "image", "team",
	"ui", "rehearsal", "session", "secrets", "backup", "operation", "command", "cli",
}

func TestNoImportRunsToAHigherFolder(t *testing.T) {
	t.Chdir(root)
	entries, err := os.ReadDir("internal")
	if err != nil {
		t.Fatal(err)
	}
	var existing []string
	for _, entry := range entries {
		existing = append(existing, entry.Name())
	}
	if listed := slices.Sorted(slices.Values(folders)); !slices.Equal(listed, existing) {
		t.Fatalf("the list folders has to name each folder of internal once\nlisted:   %v\nexisting: %v", listed, existing)
	}
	for _, folder := range folders {
		for file, imports := range internalImports(t, filepath.Join("internal", folder)) {
			for _, imported := range imports {
				target, _, _ := strings.Cut(imported, "/")
				if slices.Index(folders, target) > slices.Index(folders, folder) {
					t.Errorf("%s imports %s, but %s is above %s", file, imported, target, folder)
				}
			}
		}
	}
}

// internalImports returns the packages of internal that each file below a folder imports. It leaves out tests, which
// may use higher packages to set up their subject.
func internalImports(t *testing.T, folder string) map[string][]string {
	t.Helper()
	imports := map[string][]string{}
	err := filepath.WalkDir(folder, func(file string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") {
			return err
		}
		parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		for _, spec := range parsed.Imports {
			target, _ := strconv.Unquote(spec.Path.Value)
			if imported, internal := strings.CutPrefix(target, "bastide/internal/"); internal {
				imports[file] = append(imports[file], imported)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return imports
}

// mostMethods is how many methods a type may have without a limit in largeTypes.
const mostMethods = 100

// largeTypes limits the methods of the largest types. A limit may only fall: a new job gets a type of its own.
var largeTypes = map[string]int{
	"internal/scaleway.Cloud":  259,
	"internal/sim/node.node":   239,
	"internal/talos.Cluster":   230,
	"internal/sim/api.call":    202,
	"internal/estate.source":   190,
	"internal/estate.Estate":   159,
	"internal/cli.app":         156,
	"internal/session.Session": 146,
	"internal/sim/api.world":   135,
	"internal/store.Store":     104,
}

func TestLargeTypesDoNotGrow(t *testing.T) {
	t.Chdir(root)
	counts := countMethods(t)

	for name, count := range counts {
		if _, limited := largeTypes[name]; count > mostMethods && !limited {
			t.Errorf("%s has %d methods, and no limit in largeTypes; give the new job its own type", name, count)
		}
	}

	for name, limit := range largeTypes {
		switch count := counts[name]; {
		case count > limit:
			t.Errorf("%s has %d methods, and may have %d; give the new job its own type", name, count, limit)
		case count < limit:
			t.Errorf("%s has only %d methods; lower its limit in largeTypes", name, count)
		}
	}
}

// countMethods returns the number of methods of each type, by FOLDER.TYPE. It leaves out tests and generated files.
func countMethods(t *testing.T) map[string]int {
	t.Helper()
	method := regexp.MustCompile(`(?m)^func \((?:\w+ )?\*?(\w+)[[)]`)
	generated := regexp.MustCompile(`(?m)^// Code generated .* DO NOT EDIT\.$`)
	counts := map[string]int{}

	err := filepath.WalkDir(".", func(file string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		ignoredByGo := d.Name() == "testdata" || (file != "." && strings.HasPrefix(d.Name(), "."))
		if d.IsDir() && ignoredByGo {
			return fs.SkipDir
		}
		if d.IsDir() || !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") {
			return nil
		}

		if text := read(t, file); !generated.MatchString(text) {
			for _, match := range method.FindAllStringSubmatch(text, -1) {
				counts[filepath.ToSlash(filepath.Dir(file))+"."+match[1]]++
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return counts
}

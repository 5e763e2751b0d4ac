package estate

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"
	"golang.org/x/text/encoding/unicode"

	"bastide/internal/tier"
)

// An estate and any other spelling of it are the same, and the schema takes both.
func TestRespelledEstatesAreTheSame(t *testing.T) {
	r := respeller{tier.Rand(t)}
	schema := compiledSchema(t)
	texts := validTexts(t)
	texts["more"] = mutate(t, mutate(t, fullText(t), "scaleway.project", "abcdef11-1111-4111-8111-111111111111"), "pools[2]",
		"{name: metal, count: 1, type: EM-A116X-SSD, zones: [fr-par-2], canary: true, metal: {billing: monthly, disk: {transport: nvme, minSize: 1TB}}}")
	texts["more"] = mutate(t, texts["more"], "addons",
		"{defaults: false, cilium: {enabled: true, version: 1.20.6}, gateway: {enabled: true, version: v1.6.3},"+
			" certManager: {version: v1.21.1}, metricsServer: {version: 3.13.0}}")
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		want, err := Parse("x", texts[name])
		if err != nil {
			t.Fatal(err)
		}
		for range tier.Pick(6, 6, 300) {
			var doc yaml.Node
			if err := yaml.Unmarshal(texts[name], &doc); err != nil {
				t.Fatal(err)
			}
			r.value(doc.Content[0], "")
			r.share(doc.Content[0], map[string]*yaml.Node{})
			text, err := yaml.Marshal(&doc)
			if err != nil {
				t.Fatal(err)
			}
			if got, err := Parse("x", r.save(t, text)); err != nil || !reflect.DeepEqual(got, want) {
				t.Fatalf("%s: %v\n%s\n got %+v\nwant %+v", name, err, text, got, want)
			}
			if err := schema.Validate(asJSON(t, text)); err != nil {
				t.Fatalf("%s: %v\n%s", name, err, text)
			}
		}
	}
}

// respeller knows the fields by their paths, and nothing of the decoder's tables.
type respeller struct{ *rand.Rand }

func (r respeller) pick(texts ...string) string { return texts[r.IntN(len(texts))] }

func (r respeller) anyCase(text string) string {
	return r.pick(text, strings.ToLower(text), strings.ToUpper(text), strings.ToUpper(text[:1])+strings.ToLower(text[1:]))
}

var (
	pathsOfWords = regexp.MustCompile(
		`^\.(kind|apiVersion)$|\.(type|zones|region|project|mode|door|effect|engine|loadBalancer|edgeAddress|versioning|methods|billing|transport|` +
			`extensions|digest|talosApi|privileges\.\w+|admission\.name|api\.names|dns\.(zone|api|edge))$`)
	pathsOfVersions = regexp.MustCompile(`\.(talos|kubernetes|cilium|gateway|certManager|metricsServer|gitops)\.version$`)
	pathsOfTexts    = regexp.MustCompile(`\.(extraArgs|labels|settings)\.`)
	pathsPassedOn   = regexp.MustCompile(`\.(values|extraConfig)(\.|$)`)
	// emptyKeys can stand in a section with all their items commented out.
	emptyKeys = map[string][]string{"": {"frozen", "healthChecks", "dns", "services", "store"}, ".talos": {"kernelArgs", "patches"},
		".pools": {"labels", "taints", "names"}, ".addons": {"charts", "manifests", "sandbox"}}
)

func (r respeller) value(n *yaml.Node, path string) {
	n.HeadComment = ""
	n.LineComment = ""
	n.FootComment = ""
	switch n.Kind {
	case yaml.MappingNode:
		n.Style = yaml.Style(r.IntN(2)) * yaml.FlowStyle
		var pairs [][]*yaml.Node
		for pair := range slices.Chunk(n.Content, 2) {
			pair[0].HeadComment = ""
			pair[0].LineComment = ""
			pair[0].FootComment = ""
			r.value(pair[1], path+"."+pair[0].Value)
			pairs = append(pairs, pair)
		}
		for _, key := range emptyKeys[path] {
			if valueAt(n, key) == nil && r.IntN(2) == 0 {
				pairs = append(pairs, []*yaml.Node{{Kind: yaml.ScalarNode, Value: key}, {Kind: yaml.ScalarNode, Tag: "!!null", Value: r.pick("null", "~")}})
			}
		}
		r.Shuffle(len(pairs), func(i, j int) { pairs[i], pairs[j] = pairs[j], pairs[i] })
		n.Content = slices.Concat(pairs...)
	case yaml.SequenceNode:
		n.Style = yaml.Style(r.IntN(2)) * yaml.FlowStyle
		for _, item := range n.Content {
			r.value(item, path)
		}
		if len(n.Content) == 1 && !pathsPassedOn.MatchString(path) && r.IntN(2) == 0 {
			*n = *n.Content[0]
		}
	default:
		r.scalar(n, path)
	}
}

func (r respeller) scalar(n *yaml.Node, path string) {
	tag := n.ShortTag()
	quote := true
	switch {
	case tag == "!!bool":
		n.Value = r.anyCase(map[string]string{"true": r.pick("true", "yes", "on"), "false": r.pick("false", "no", "off")}[n.Value])
		quote = !pathsPassedOn.MatchString(path)
	case pathsPassedOn.MatchString(path):
		return
	case tag == "!!int", pathsOfTexts.MatchString(path):
	case pathsOfWords.MatchString(path):
		n.Value = r.anyCase(n.Value)
	case pathsOfVersions.MatchString(path):
		n.Value = r.pick("", "v", "V") + strings.TrimPrefix(n.Value, "v")
	case path == ".admin.cidrs":
		n.Value = strings.TrimSuffix(n.Value, r.pick("", "/32"))
	case strings.HasPrefix(n.Value, "ssh-") && r.IntN(2) == 0:
		n.Value, n.Style = n.Value+"\n", yaml.LiteralStyle
		return
	case strings.HasSuffix(path, "ize"), strings.HasSuffix(path, ".quota"):
		digits := strings.TrimRight(n.Value, "KGTiB")
		count, _ := strconv.Atoi(digits)
		n.Value = r.anyCase(map[string]string{
			"GB":  r.pick(digits+"GB", digits+" GB", digits+"000MB"),
			"TB":  r.pick(digits+".0 TB", digits+"000GB"),
			"Ki":  r.pick(digits+"Ki", digits+" KiB"),
			"GiB": r.pick(digits+"Gi", digits+" GiB", fmt.Sprint(count*1024, "Mi")),
		}[n.Value[len(digits):]])
	case strings.HasSuffix(path, ".every"), strings.HasSuffix(path, ".timeout"):
		d, _ := time.ParseDuration(n.Value)
		n.Value = r.anyCase(r.pick(d.String(), fmt.Sprint(d.Minutes(), " min"), fmt.Sprint(d.Seconds(), "s")))
	}
	n.Tag, n.Style = "", 0
	if quote {
		n.Style = []yaml.Style{0, 0, yaml.SingleQuotedStyle, yaml.DoubleQuotedStyle}[r.IntN(4)]
	}
}

// share replaces values that were there before by aliases, and moves keys into merge keys.
func (r respeller) share(n *yaml.Node, seen map[string]*yaml.Node) {
	if n.Kind == yaml.MappingNode && len(n.Content) > 2 && r.IntN(4) == 0 {
		merged := &yaml.Node{Kind: yaml.MappingNode, Content: slices.Clone(n.Content[:2])}
		n.Content[0], n.Content[1] = &yaml.Node{Kind: yaml.ScalarNode, Value: "<<"}, merged
	}
	for i, below := range n.Content {
		switch first := seen[fmt.Sprint(below.Style, below.Value)]; {
		case below.Kind != yaml.ScalarNode:
			r.share(below, seen)
		case n.Kind == yaml.MappingNode && i%2 == 0:
		case first == nil:
			seen[fmt.Sprint(below.Style, below.Value)] = below
		case r.IntN(2) == 0:
			first.Anchor = fmt.Sprintf("a%d-%d", first.Line, first.Column)
			if first.Line > 0 {
				n.Content[i] = &yaml.Node{Kind: yaml.AliasNode, Alias: first, Value: first.Anchor}
			}
		}
	}
}

// save writes a text as some editor does.
func (r respeller) save(t *testing.T, text []byte) []byte {
	t.Helper()
	text = []byte(r.pick("", "---\n", "%YAML 1.2\n---\n") + string(text) + r.pick("", "---\n", "...\n"))
	text = append([]byte(r.pick("", "\ufeff")), bytes.ReplaceAll(text, []byte("\n"), []byte(r.pick("\n", "\r\n")))...)
	if r.IntN(3) > 0 {
		return text
	}
	wide, err := unicode.UTF16(r.IntN(2) == 0, unicode.UseBOM).NewEncoder().Bytes(bytes.TrimPrefix(text, []byte("\ufeff")))
	if err != nil {
		t.Fatal(err)
	}
	return wide
}

package input

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
	kubernetes "sigs.k8s.io/yaml"
)

func saved(e encoding.Encoding, text string) string {
	out, err := e.NewEncoder().String(text)
	if err != nil {
		panic(err)
	}
	return out
}

// asJSON is the documents of a text, one line of JSON for each.
func asJSON(text []byte) (string, error) {
	documents, err := Documents(text)
	var lines []string
	for _, d := range documents {
		value, err := JSON(d)
		if err != nil {
			return "", err
		}
		line, err := json.Marshal(value)
		if err != nil {
			return "", err
		}
		lines = append(lines, string(line))
	}
	return strings.Join(lines, "\n"), err
}

const (
	two     = "a: é😀\nb: |\n  one\n  two\n---\nc: [1, true]\n"
	twoJSON = `{"a":"é😀","b":"one\ntwo\n"}` + "\n" + `{"c":[1,true]}`
)

var spellings = map[string]string{
	"as it is":               two,
	"BOM":                    mark + two,
	"joined files with BOMs": mark + strings.Replace(two, "---\n", "---\n"+mark, 1),
	"CRLF":                   strings.ReplaceAll(two, "\n", "\r\n"),
	"CR":                     strings.ReplaceAll(two, "\n", "\r"),
	"PowerShell":             saved(unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), strings.ReplaceAll(two, "\n", "\r\n")),
	"UTF-16 BE":              saved(unicode.UTF16(unicode.BigEndian, unicode.UseBOM), two),
	"Latin-1 in a comment":   "# caf\xe9\n" + two,
	"empty documents":        "---\n# nothing\n---\n" + two + "---\n",
	"document end":           strings.Replace(two, "---", "...", 1),
	"end and start":          strings.Replace(two, "---", "... # first\n---", 1) + "...",
	"directives":             "%YAML 1.2\n---\n" + strings.Replace(two, "---", "...\n%YAML 1.1\n# next\n---", 1),
	"value after ---":        strings.Replace(two, "---\nc: [1, true]", "--- {c: [1, true]}", 1),
	"no last line break":     strings.TrimSpace(two),
	"the same value twice":   "a: é😀\n" + two,
	"merge keys":             "<<: [{a: é😀, b: lost}, {a: lost}]\n" + strings.TrimPrefix(two, "a: é😀\n"),
	"JSON":                   "{\n\t\"a\": \"\\u00e9\\ud83d\\ude00\",\n\t\"b\": \"one\\ntwo\\n\"\n}{\"c\":[1,true]}",
}

func TestSpellingsMeanTheSame(t *testing.T) {
	for name, text := range spellings {
		if got, err := asJSON([]byte(text)); got != twoJSON || err != nil {
			t.Errorf("%s: %s, %v", name, got, err)
		}
		plain, err := Plain([]byte(text))
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		var lines []string
		for _, document := range strings.Split(string(plain), "\n---\n") { // as Helm and kubectl split
			line, err := kubernetes.YAMLToJSON([]byte(document + "\n"))
			if err != nil {
				t.Errorf("%s: %v", name, err)
			}
			lines = append(lines, string(line))
		}
		if got := strings.Join(lines, "\n"); got != twoJSON {
			t.Errorf("%s: Kubernetes reads %s in\n%s", name, got, plain)
		}
	}
}

func TestValuesAreThoseOfKubectl(t *testing.T) {
	for _, value := range strings.Split(`yes|No|ON|y|"yes"|~|null||0755|0o17|0x1F|1_000|1.10|1e3|1.|.5|-.5|+1|1.2.3|10Gi|500m|12:30|2026-01-02|`+
		`2026-01-02T03:04:05Z|9223372036854775807|1e400|!!str 5|!!int "5"|!!binary aGk=|!own text|! 5|! yes|-x|--flag=a,b|...|_1|'it''s'|"\t\u00e9"|a b`,
		"|") {
		for _, text := range []string{"a: &a " + value + "\nb: *a\n", value + ": key\n"} {
			want, wantErr := kubernetes.YAMLToJSON([]byte(text))
			got, err := asJSON([]byte(text))
			if (err != nil) != (wantErr != nil) || got != string(want) {
				t.Errorf("%q gives %s, %v; kubectl has %s, %v", text, got, err, want, wantErr)
			}
			plain, err := Plain([]byte(text))
			if wantErr == nil {
				if again, _ := kubernetes.YAMLToJSON(plain); err != nil || !bytes.Equal(again, want) {
					t.Errorf("%q becomes %q, %v", text, plain, err)
				}
			}
		}
	}
}

func TestLinesAreThoseOfTheFile(t *testing.T) {
	for _, text := range []string{
		"a: &a {x: 1}\n---\n# two\nb: &b {x: 1}\n\nc:\n  <<: *b\n  last: 1\n",
		"{\"a\": 1}\n\n\n{\"b\": \"é\",\n\n\"c\":\n{\n  \"last\": 1}}",
	} {
		plain, err := Plain([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		for _, form := range [][]byte{[]byte(text), plain} {
			documents, err := Documents(form)
			if err != nil {
				t.Fatal(err)
			}
			if key := documents[1].Content[0].Content[3].Content[0]; key.Value != "last" || key.Line != 8 {
				t.Errorf("%s is on line %d of\n%s", key.Value, key.Line, form)
			}
		}
	}
}

func TestJSONHasTheTypesOfYAML(t *testing.T) {
	const text = `{"a": [1, -1.5, 2e3, true, null, "1", {}]}`
	asJSON, err := Documents([]byte(text))
	asYAML, other := Documents([]byte("# no JSON\n" + text))
	if err != nil || other != nil || !same(asJSON[0].Content[0], asYAML[0].Content[0]) {
		t.Errorf("they differ: %v, %v", err, other)
	}
}

func TestAliasesShareNoNode(t *testing.T) {
	documents, err := Documents([]byte("a: &a [one]\nb: *a\n"))
	if err != nil {
		t.Fatal(err)
	}
	root := documents[0].Content[0]
	root.Content[1].Content[0].Value = "two"
	if root.Content[3].Content[0].Value != "one" {
		t.Error("a change of the anchor's value changed that of the alias")
	}
}

func laughs() string {
	text := "l0: &l0 [x, x, x, x, x, x, x, x, x]\n"
	for i := 1; i < 10; i++ {
		text += fmt.Sprintf("l%d: &l%d [%s]\n", i, i, strings.Repeat(fmt.Sprintf("*l%d, ", i-1), 9))
	}
	return text
}

func lines(n int, line func(int) string) string {
	var text strings.Builder
	for i := range n {
		text.WriteString(line(i) + "\n")
	}
	return text.String()
}

// pastLimits are small texts that would take minutes or gigabytes.
var pastLimits = map[string]string{
	"its aliases add more than 200000 values": laughs(),
	"its aliases add more than 8 MiB":         "a: &a " + strings.Repeat("x", 200_000) + "\nb: [" + strings.Repeat("*a, ", 15_000) + "]",
	"nested more than 100 levels":             strings.Repeat("[", 200_000),
	"more than 100 levels":                    strings.Repeat(`{"a":`, 200_000),
	"than 100 levels deep":                    "l0: &l0 x\n" + lines(200, func(i int) string { return fmt.Sprintf("l%d: &l%d [*l%d]", i+1, i+1, i) }),
	"more than 4096 keys":                     lines(5000, func(i int) string { return fmt.Sprintf("k%d: 1", i) }),
}

func TestRefusals(t *testing.T) {
	all := map[string]string{
		"line 4, column 1: the key kind is written twice, the first time on line 2":   "---\nkind: a\nname: one\nkind: a\nname: CANARY\n",
		"line 1, column 10: the key a is written twice":                               `{"a": 1, "a": 2}`,
		"line 2, column 1: a key is written twice":                                    "CANARY9: 1\nCANARY9: 2\n",
		"the key b is written twice":                                                  "b: yes\nb: 'yes'\n",
		"two keys of a mapping are the same":                                          "on: 1\nyes: CANARY\n",
		"line 2, column 4: it is not valid YAML: an alias has no anchor":              "a: 1\nb: *CANARY\n",
		"an alias is inside the value":                                                "a: &a [*a]\n",
		"the merge key << has a value that is not a mapping":                          "<<: CANARY\n",
		"line 2, column 7: it is not UTF-8":                                           "a: 1\nb: caf\xe9 CANARY\n",
		"line 2, column 1: a line is indented with a character":                       "a:\n\u00a0\u00a0b: CANARY\n",
		"line 1, column 5: a key is a list or a mapping":                              "a: {{ CANARY }}\n",
		"JSON has no such key or value":                                               "a: !!int CANARY\n",
		"line 1, column 1: it is not valid YAML: it has a fence of Markdown":          "```yaml\na: CANARY\n```\n",
		"line 2, column 1: it is not valid YAML: a character only looks like a space": "a: 1\nb:\u00a0CANARY\nc: 1\n",
		"line 2, column 3: a character only looks like a space":                       "a:\n  b:\u00a0CANARY\n",
		"line 4, column 1: it is not valid YAML: a line is indented with a tab":       "a: 1\n---\nb:\n\tc: CANARY\n",
	}
	for want, text := range pastLimits {
		all[want] = text
	}
	for want, text := range all {
		_, err := asJSON([]byte(text))
		if e := new(Error); !errors.As(err, &e) || !strings.Contains(err.Error(), want) || e.Hint == "" || strings.Contains(err.Error()+e.Hint, "CANARY") {
			t.Errorf("want %q with a hint and without a value, got %v", want, err)
		}
	}
}

func BenchmarkRefusals(b *testing.B) {
	for name, text := range pastLimits {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if _, err := Documents([]byte(text)); err == nil {
					b.Fatal("it was accepted")
				}
			}
		})
	}
}

// FuzzDocuments checks that no text causes a panic, and that Plain keeps the meaning of each.
func FuzzDocuments(f *testing.F) {
	for _, text := range spellings {
		f.Add([]byte(text))
	}
	f.Add([]byte("a: &a !!str 1\n? [*a]\n: &b {yes: 0755, ~: }\nc: {<<: *b}\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		documents, err := Documents(text)
		if err != nil {
			if !errors.As(err, new(*Error)) {
				t.Fatalf("%T: %v", err, err)
			}
			return
		}
		plain, err := Plain(text)
		if err != nil {
			t.Fatal(err)
		}
		again, err := Documents(plain)
		if err != nil || !reflect.DeepEqual(values(documents), values(again)) {
			t.Fatalf("%q becomes %q: %v", text, plain, err)
		}
	})
}

func values(documents []*yaml.Node) []any {
	var out []any
	for _, d := range documents {
		value, _ := JSON(d) // nil for what JSON lacks
		out = append(out, value)
	}
	return out
}

func TestANoBreakSpaceInsideAValueIsText(t *testing.T) {
	if got, err := asJSON([]byte("description: Note:\u00a0old\n")); err != nil || got != "{\"description\":\"Note:\u00a0old\"}" {
		t.Error(got, err)
	}
}

func TestOtherEncodingsGetTheAdviceToSaveAsUTF8(t *testing.T) {
	for name, text := range map[string]string{
		"UTF-16 LE without a BOM": saved(unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM), two),
		"UTF-16 BE without a BOM": saved(unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM), "a: 1\n"),
		"UTF-32 LE":               saved(utf32.UTF32(utf32.LittleEndian, utf32.UseBOM), two),
		"UTF-32 BE":               saved(utf32.UTF32(utf32.BigEndian, utf32.UseBOM), two),
		"UTF-8 after UTF-16":      saved(unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), two) + "d: 12345\n",
		"Latin-1":                 "a: caf\xe9\n",
	} {
		if _, err := Documents([]byte(text)); Hint(err) != "save it as UTF-8" {
			t.Errorf("%s as YAML: %v", name, err)
		}
		if _, err := Text([]byte(text)); Hint(err) != "save it as UTF-8" {
			t.Errorf("%s as text: %v", name, err)
		}
	}
}

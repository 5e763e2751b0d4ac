package input

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"
	"go.yaml.in/yaml/v4/plugin/loaderlimits"
)

// Options adapt the reading to one kind of file.
type Options struct {
	// RepeatedKeys keeps a key that a mapping has twice, instead of refusing it.
	RepeatedKeys bool
	// ManyKeys lifts the limit on the keys of a mapping. The function JSON needs no limit, but Node.Decode does.
	ManyKeys bool
	// Kubernetes lets a merge key replace the keys above it, as Helm and kubectl do. In YAML, own keys always win.
	Kubernetes bool
	// FewAliases lowers the limit of the values that aliases add.
	FewAliases bool
}

// Documents gives the documents of a YAML or JSON text that are not empty, with the lines of the file.
// Aliases and merge keys are expanded, and no node is shared. The error is an *Error.
func Documents(data []byte) ([]*yaml.Node, error) { return Options{}.Documents(data) }

// Documents reads a text as the function Documents does, but with these options.
func (o Options) Documents(data []byte) ([]*yaml.Node, error) {
	f, err := o.read(data)
	return f.documents, err
}

// CheckAliases refuses a text whose aliases would expand to too much, and ignores every other mistake. It is for a
// file that another library parses and validates.
func CheckAliases(data []byte) error {
	if !bytes.Contains(data, []byte("*")) {
		return nil
	}
	_, err := Options{RepeatedKeys: true, ManyKeys: true}.read(data)
	if e := new(Error); errors.As(err, &e) && e.aliases {
		return err
	}
	return nil
}

// file is a text with the documents that it was parsed into.
type file struct {
	text      []byte
	documents []*yaml.Node
	ordinary  bool // every parser of YAML finds these documents in the text
	unusual   bool // even a parser that resolves aliases refuses the text, or misses a document
}

// read decodes and parses a text. It accepts bytes that are not UTF-8 only outside of keys and values.
func (o Options) read(data []byte) (file, error) {
	text, err := decode(data)
	if err != nil {
		return file{}, err
	}
	if utf8.Valid(text) {
		return o.parse(text, "")
	}
	// Old editors save é as one byte. That does no harm in a comment.
	const unknown = "\uf8ff"
	f, err := o.parse(bytes.ToValidUTF8(text, []byte(unknown)), unknown)
	if err != nil {
		return file{}, notUTF8(text)
	}
	return f, nil
}

// parse reads the documents of a JSON or YAML text, expands them, and drops the empty ones. It refuses a key or a
// value that contains the text forbidden, unless that is empty.
func (o Options) parse(text []byte, forbidden string) (file, error) {
	f := file{text: text}
	all, isJSON, err := jsonDocuments(text)
	if !isJSON {
		f.text = withoutMarkers(text)
		all, err = yamlDocuments(f.text)
	}
	if err != nil {
		return file{}, err
	}
	x := expansion{Options: o, forbidden: forbidden, anchors: map[*yaml.Node]size{}}
	for _, d := range all {
		if _, err := x.expand(d, 0); err != nil {
			return file{}, err
		}
		if len(d.Content) > 0 && d.Content[0].ShortTag() != "!!null" {
			f.documents = append(f.documents, d)
		}
	}
	f.ordinary = !isJSON && !x.changed && len(all) == len(f.documents) && !valueAfterSeparator.Match(f.text)
	f.unusual = x.repeated || valueAfterSeparator.Match(f.text) ||
		(isJSON && (len(all) > 1 || bytes.Contains(text, []byte(`\u`))))
	return f, nil
}

var (
	documentEnd         = regexp.MustCompile(`(?m)^\.\.\.([ \t]|$)`)
	directive           = regexp.MustCompile(`(?m)^%(YAML[ \t]+1\.[12][ \t]*(#.*)?\n([ \t]*(#.*)?\n)*---)`)
	valueAfterSeparator = regexp.MustCompile(`(\A|\n)---[ \t]*[^#\s]`)
)

// withoutMarkers rewrites two forms of YAML 1.2 that the library refuses: the directive with the version,
// and a document after "..." without a "---". All else keeps its place.
func withoutMarkers(text []byte) []byte {
	if bytes.Contains(text, []byte("%YAML")) {
		text = directive.ReplaceAll(text, []byte("#$1"))
	}
	if bytes.Contains(text, []byte("\n...")) {
		text = documentEnd.ReplaceAll(text, []byte("---$1"))
	}
	return text
}

func yamlDocuments(text []byte) ([]*yaml.Node, error) {
	tooDeep := false
	depth := loaderlimits.DepthFunc(func(depth int, _ *loaderlimits.DepthContext) error {
		if depth > mostDepth {
			tooDeep = true
			return errors.New("too deep")
		}
		return nil
	})
	loader, err := yaml.NewLoader(bytes.NewReader(text), yaml.WithPlugin(loaderlimits.New(depth)))
	var all []*yaml.Node
	for err == nil {
		d := &yaml.Node{}
		if err = loader.Load(d); err == nil {
			all = append(all, d)
		}
	}
	if errors.Is(err, io.EOF) {
		return all, nil
	}
	return nil, syntaxError(text, err, tooDeep)
}

// aliasName is how the library quotes an alias. A password that begins with * looks like one.
var aliasName = regexp.MustCompile(`unknown anchor .*`)

// syntaxError explains an error of the YAML library. tooDeep says that the limit of the depth caused it.
func syntaxError(text []byte, err error, tooDeep bool) *Error {
	hint := "look at indentation (spaces, never tabs), brackets and quotes here and on the line above"
	at := new(yaml.LoadError)
	if !errors.As(err, &at) {
		return errorOfText(0, 0, notYAML, hint)
	}
	var line, column int
	if at.Mark.Line > 0 {
		line = at.Mark.Line
		column = max(at.Mark.Column, 1)
		if lastLine, lastColumn := Place(text, len(text)); line > lastLine {
			line = lastLine // the parser assumes a line break after the last line
			column = lastColumn
		}
	}
	if mistake := pasteMistakeNear(text, line); mistake != nil {
		return mistake
	}
	var detail string
	switch {
	case tooDeep:
		return tooDeepAt(line, column)
	case aliasName.MatchString(at.Message):
		detail = "an alias has no anchor before it"
		hint = "write the anchor first; put a text that begins with * in quotes"
	case at.ContextMsg == "":
		detail = at.Message
	case at.ContextMark.Line > 0 && at.ContextMark.Line != at.Mark.Line:
		detail = fmt.Sprintf("%s %s that starts on line %d", at.Message, at.ContextMsg, at.ContextMark.Line)
	default:
		detail = at.Message + " " + at.ContextMsg
	}
	return errorOfText(line, column, notYAML+": "+detail, hint)
}

package input

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"
	"go.yaml.in/yaml/v4/plugin/limit"
)

// Options say how one kind of file differs.
type Options struct {
	// RepeatedKeys stay in their mappings.
	RepeatedKeys bool
	// ManyKeys lifts the limit of a mapping's keys. JSON needs none; Node.Decode does.
	ManyKeys bool
	// Kubernetes lets a merge key replace the keys above it, as Helm and kubectl do. In YAML, own keys always win.
	Kubernetes bool
	// FewAliases lowers the limit of the values that aliases add.
	FewAliases bool
}

// Documents gives the documents of a YAML or JSON text that are not empty, with the lines of the file.
// Aliases and merge keys are expanded, and no node is shared. The error is an *Error.
func Documents(data []byte) ([]*yaml.Node, error) { return Options{}.Documents(data) }

// Documents is the function of that name, with these options.
func (o Options) Documents(data []byte) ([]*yaml.Node, error) {
	f, err := o.read(data)
	return f.documents, err
}

// CheckAliases refuses only a text whose aliases add too much. It is for a file that another library judges.
func CheckAliases(data []byte) error {
	if !bytes.Contains(data, []byte("*")) {
		return nil
	}
	_, err := Options{RepeatedKeys: true, ManyKeys: true}.read(data)
	if e := new(Error); errors.As(err, &e) && e.Hint == fewerAliases {
		return err
	}
	return nil
}

// file is a text that was read.
type file struct {
	text      []byte
	documents []*yaml.Node
	ordinary  bool // every parser of YAML finds these documents in the text
}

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

// parse refuses keys and values that contain forbidden.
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
	depth := limit.DepthFunc(func(depth int, _ *limit.DepthContext) error {
		if depth > mostDepth {
			return errors.New(tooDeep)
		}
		return nil
	})
	loader, err := yaml.NewLoader(bytes.NewReader(text), yaml.WithPlugin(limit.New(depth)))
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
	return nil, syntaxError(text, err)
}

// aliasName is how the library quotes an alias. A password that begins with * looks like one.
var aliasName = regexp.MustCompile(`unknown anchor .*`)

func syntaxError(text []byte, err error) *Error {
	e := &Error{What: "it is not valid YAML", Hint: "look at indentation (spaces, never tabs), brackets and quotes here and on the line above"}
	at := new(yaml.LoadError)
	if !errors.As(err, &at) {
		return e
	}
	if at.Mark.Line > 0 {
		e.Line = at.Mark.Line
		e.Column = max(at.Mark.Column, 1)
		if line, column := Place(text, len(text)); e.Line > line {
			e.Line, e.Column = line, column // the parser thinks of a line break after the last line
		}
	}
	if slip := slipNear(text, e.Line); slip != nil {
		return slip
	}
	switch {
	case at.Message == tooDeep:
		e.What, e.Hint = tooDeep, flatten
	case aliasName.MatchString(at.Message):
		e.What += ": an alias has no anchor before it"
		e.Hint = "write the anchor first; put a text that begins with * in quotes"
	case at.ContextMsg == "":
		e.What += ": " + at.Message
	case at.ContextMark.Line > 0 && at.ContextMark.Line != at.Mark.Line:
		e.What += fmt.Sprintf(": %s %s that starts on line %d", at.Message, at.ContextMsg, at.ContextMark.Line)
	default:
		e.What += ": " + at.Message + " " + at.ContextMsg
	}
	return e
}

package main

import (
	"bytes"
	"fmt"
	"html/template"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	table "github.com/yuin/goldmark/extension/ast"
	"github.com/yuin/goldmark/text"
)

var markdown = goldmark.New(goldmark.WithExtensions(extension.Table))

type page struct {
	source   string // path in the repository
	URL      string // path in the site
	Title    string
	Body     template.HTML
	Sections []*section
}

// section is a heading and its text: what a search finds.
type section struct {
	URL   string `json:"url"`
	Page  string `json:"page"`
	Title string `json:"title"`
	Text  string `json:"text"`
	Level int    `json:"-"`

	links []string // paths in the repository
}

func isImage(name string) bool {
	return slices.Contains([]string{".png", ".svg", ".jpg"}, path.Ext(name))
}

func urlOf(name string) string {
	switch {
	case isImage(name):
		return name
	case path.Base(name) == "README.md":
		return path.Join(path.Dir(name), "index.html")
	}
	return strings.TrimSuffix(name, ".md") + ".html"
}

// isDoc says whether the page belongs in the navigation and the search.
func (p *page) isDoc() bool {
	return path.Ext(p.source) == ".md" && p.source != contents
}

// root leads from the page to the top of the site.
func (p *page) root() string { return strings.Repeat("../", strings.Count(p.URL, "/")) }

func (p *page) Language() string {
	if strings.HasSuffix(p.source, ".fr.md") {
		return "fr"
	}
	return "en"
}

func (p *page) render(source []byte) error {
	doc := markdown.Parser().Parse(text.NewReader(source))
	if _, ok := doc.FirstChild().(*ast.Heading); !ok {
		return fmt.Errorf("%s has no title: begin it with a heading", p.source)
	}
	p.Title = plain(doc.FirstChild(), source)
	var s *section
	for block := doc.FirstChild(); block != nil; block = block.NextSibling() {
		if h, ok := block.(*ast.Heading); ok {
			s = &section{Page: p.Title, Title: plain(h, source), Level: h.Level}
			id := p.anchor(s.Title)
			h.SetAttributeString("id", []byte(id))
			s.URL = p.URL + "#" + id
			p.Sections = append(p.Sections, s)
		} else {
			s.Text += plain(block, source) + " "
		}
		each(block, func(n ast.Node) {
			switch n := n.(type) {
			case *ast.Link:
				n.Destination = p.link(s, n.Destination)
			case *ast.Image:
				n.Destination = p.link(s, n.Destination)
			case *table.TableRow:
				labelCells(n, source)
			}
		})
	}
	var body bytes.Buffer
	err := markdown.Renderer().Render(&body, source, doc)
	p.Body = template.HTML(body.String())
	return err
}

// labelCells gives each cell the title of its column, because a phone shows a wide row as a list.
func labelCells(row *table.TableRow, source []byte) {
	title := row.Parent().FirstChild().FirstChild()
	for cell := row.FirstChild(); cell != nil && title != nil; cell = cell.NextSibling() {
		cell.SetAttributeString("data-column", []byte(plain(title, source)))
		title = title.NextSibling()
	}
}

// link turns a link to a file of the repository into one to its page.
func (p *page) link(in *section, destination []byte) []byte {
	u, err := url.Parse(string(destination))
	if err != nil || u.IsAbs() || u.Path == "" {
		return destination
	}
	target := path.Join(path.Dir(p.source), u.Path)
	in.links = append(in.links, target)
	u.Path = p.root() + urlOf(target)
	return []byte(u.String())
}

var notInAnchors = regexp.MustCompile(`[^\pL\pN _-]`)

// anchor names a heading as GitHub and GitLab do, so that the same links work there and here.
func (p *page) anchor(title string) string {
	name := strings.ReplaceAll(notInAnchors.ReplaceAllString(strings.ToLower(title), ""), " ", "-")
	id := name
	for n := 1; slices.ContainsFunc(p.Sections, func(s *section) bool { return s.URL == p.URL+"#"+id }); n++ {
		id = fmt.Sprintf("%s-%d", name, n)
	}
	return id
}

// plain is the text of a block without its markup.
func plain(block ast.Node, source []byte) string {
	var b strings.Builder
	each(block, func(n ast.Node) {
		if n.Type() == ast.TypeBlock {
			b.WriteByte(' ')
		}
		switch n := n.(type) {
		case *ast.FencedCodeBlock:
			b.Write(n.Lines().Value(source))
		case *ast.Text:
			if b.Write(n.Value(source)); n.SoftLineBreak() {
				b.WriteByte(' ')
			}
		}
	})
	return strings.Join(strings.Fields(b.String()), " ")
}

func each(n ast.Node, visit func(ast.Node)) {
	visit(n)
	for child := n.FirstChild(); child != nil; child = child.NextSibling() {
		each(child, visit)
	}
}

// Package manual turns the Markdown of the manual into text for a terminal.
package manual

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/parser"
	"github.com/yuin/goldmark/text"
	"github.com/yuin/goldmark/util"
)

// Page is a parsed Markdown file.
type Page struct {
	path     string // in the repository; the page's links start there
	source   []byte
	blocks   []ast.Node
	headings []heading
}

type heading struct {
	anchor, title string
	level         int
	block         int // its index in Page.blocks
}

// Parse reads the page that has this path in the repository.
func Parse(path string, source []byte) *Page {
	// goldmark.New would also link the HTML renderer into the binary.
	markdown := parser.NewParser(
		parser.WithBlockParsers(parser.DefaultBlockParsers()...),
		parser.WithInlineParsers(parser.DefaultInlineParsers()...),
		parser.WithParagraphTransformers(parser.DefaultParagraphTransformers()...),
		parser.WithParagraphTransformers(util.Prioritized(extension.NewTableParagraphTransformer(), 200)),
		parser.WithASTTransformers(util.Prioritized(extension.NewTableASTTransformer(), 0)))

	p := &Page{path: path, source: source, blocks: children(markdown.Parse(text.NewReader(source)))}
	for i, block := range p.blocks {
		if h, isHeading := block.(*ast.Heading); isHeading {
			title := p.inline(h)
			p.headings = append(p.headings, heading{anchor: p.newAnchor(title), title: title, level: h.Level, block: i})
		}
	}
	return p
}

var notInAnchors = regexp.MustCompile(`[^\pL\pN _-]`)

// newAnchor names a heading as GitHub and the site do, so that one citation works everywhere.
func (p *Page) newAnchor(title string) string {
	name := strings.ReplaceAll(notInAnchors.ReplaceAllString(strings.ToLower(title), ""), " ", "-")
	anchor := name
	for n := 1; slices.Contains(p.Anchors(), anchor); n++ {
		anchor = fmt.Sprintf("%s-%d", name, n)
	}
	return anchor
}

// Title returns the first heading.
func (p *Page) Title() string {
	if len(p.headings) == 0 {
		return ""
	}
	return p.headings[0].title
}

// Anchors returns the names by which the sections are cited, in their order.
func (p *Page) Anchors() []string {
	anchors := make([]string, len(p.headings))
	for i, h := range p.headings {
		anchors[i] = h.anchor
	}
	return anchors
}

// Text returns the whole page. Only code and single words are longer than the width.
func (p *Page) Text(width int) string { return p.join(p.blocks, width, "\n") }

// Section is like Text for one section, with its subsections.
func (p *Page) Section(anchor string, width int) (_ string, found bool) {
	i := slices.Index(p.Anchors(), anchor)
	if i < 0 {
		return "", false
	}

	own := p.headings[i]
	end := len(p.blocks)
	for _, next := range p.headings[i+1:] {
		if next.level <= own.level {
			end = next.block
			break
		}
	}
	return p.join(p.blocks[own.block:end], width, "\n"), true
}

func children(parent ast.Node) (all []ast.Node) {
	for child := parent.FirstChild(); child != nil; child = child.NextSibling() {
		all = append(all, child)
	}
	return all
}

package cli

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"golang.org/x/term"

	"bastide/internal/cli/manual"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// Manual contains what bastide help shows. The program's main sets it, so that an edited page recompiles no other
// package.
var Manual Documents

// Documents are the Markdown files in the binary.
type Documents struct {
	Pages     fs.FS // the folder docs
	Changelog string
}

// page returns the page of a name such as docs/upkeep.md, upkeep or changelog.
func (d Documents) page(name string) (_ *manual.Page, found bool) {
	name = strings.TrimSuffix(strings.TrimPrefix(name, "docs/"), ".md")
	if strings.EqualFold(name, "changelog") {
		return manual.Parse("CHANGELOG.md", []byte(d.Changelog)), true
	}
	if d.Pages == nil {
		return nil, false
	}

	source, err := fs.ReadFile(d.Pages, name+".md")
	return manual.Parse("docs/"+name+".md", source), err == nil
}

// cited returns the text of a citation such as docs/upkeep.md#get-alerts. The word need not be a page.
func (d Documents) cited(citation string, width int) (string, error) {
	name, anchor, _ := strings.Cut(citation, "#")
	page, found := d.page(name)
	if !found {
		return "", outcome.Refuse(fmt.Sprintf("unknown command %q for \"bastide\"", citation),
			"there is no help for it, and the manual has no such page", "see bastide help all, or bastide help manual")
	}
	if anchor == "" {
		return page.Text(width), nil
	}

	text, found := page.Section(strings.ToLower(anchor), width)
	if !found {
		return "", outcome.Refuse(fmt.Sprintf("%s has no section %q", name, anchor),
			"its sections are "+strings.Join(page.Anchors(), ", "),
			advice.Sayf("name one of them, or read the whole page with `%s`", advice.Bastide("help", name)))
	}
	return text, nil
}

// index lists the pages for users with their titles.
func (d Documents) index() (string, error) {
	names, err := fs.Glob(d.Pages, "*.md")
	if err != nil {
		return "", err
	}

	const row = "  %-28s %s\n"
	index := "Show a page with a command such as \"bastide help docs/getting-started.md\".\n" +
		"To show only one section, add its name, as in docs/problems.md#claim-lost.\n\n"
	for _, name := range names {
		if page, found := d.page(name); found {
			index += fmt.Sprintf(row, "docs/"+name, page.Title())
		}
	}
	return index + fmt.Sprintf(row, "changelog", "What to do after updating bastide"), nil
}

// pageWidth is that of the terminal, up to a length of line that is still easy to read.
func pageWidth(out io.Writer) int {
	const widest = 100
	if file, isFile := out.(*os.File); isFile {
		if width, _, err := term.GetSize(int(file.Fd())); err == nil && width > 0 {
			return min(width, widest)
		}
	}
	return helpWidth
}

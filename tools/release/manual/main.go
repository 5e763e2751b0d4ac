// Command manual writes the man pages and the shell completions of a release into a folder.
package main

import (
	"errors"
	"log"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"

	"bastide/internal/cli"
)

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: manual FOLDER VERSION")
	}
	if err := write(os.Args[1], os.Args[2]); err != nil {
		log.Fatal(err)
	}
}

func write(dir, version string) error {
	root := cli.Commands()
	root.InitDefaultCompletionCmd()
	prepare(root)
	pages, completions := filepath.Join(dir, "man1"), filepath.Join(dir, "completions")
	return errors.Join(
		os.MkdirAll(pages, 0o755),
		os.MkdirAll(completions, 0o755),
		doc.GenManTree(root, &doc.GenManHeader{Source: "bastide " + version, Manual: "bastide"}, pages), // the date is SOURCE_DATE_EPOCH
		root.GenBashCompletionFileV2(filepath.Join(completions, "bastide"), true),
		root.GenZshCompletionFile(filepath.Join(completions, "_bastide")),
		root.GenFishCompletionFile(filepath.Join(completions, "bastide.fish"), true),
	)
}

var indented = regexp.MustCompile(`(?m)(^  .*\n?)+`)

// prepare keeps the tables in the help as they are. Cobra reads the help as Markdown, which would join their lines.
func prepare(cmd *cobra.Command) {
	cmd.DisableAutoGenTag = true
	cmd.Long = indented.ReplaceAllStringFunc(cmd.Long, func(table string) string {
		return "\n```\n" + strings.TrimSuffix(table, "\n") + "\n```\n"
	})
	for _, sub := range cmd.Commands() {
		prepare(sub)
	}
}

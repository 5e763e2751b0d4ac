package cli

import (
	"fmt"
	"io"
	"maps"
	"runtime"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/constants"
	"github.com/spf13/cobra"

	"bastide/internal/estate"
	"bastide/internal/estate/iam"
	"bastide/internal/plan/blueprint"
)

// completes registers a flag's values for shell completion. In a list, it completes the part after
// the last comma.
func completes(cmd *cobra.Command, flag string, values ...string) {
	completesFrom(cmd, flag, func(*cobra.Command, []string) []string { return values })
}

// completesFrom does the same for values that depend on the command line.
func completesFrom(cmd *cobra.Command, flag string, values func(cmd *cobra.Command, args []string) []string) {
	offer := func(cmd *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
		before := typed[:strings.LastIndex(typed, ",")+1]
		var out []string
		for _, v := range values(cmd, args) {
			if strings.HasPrefix(before+v, typed) && !strings.Contains(","+before, ","+v+",") {
				out = append(out, before+v)
			}
		}
		return out, cobra.ShellCompDirectiveNoFileComp
	}
	if err := cmd.RegisterFlagCompletionFunc(flag, offer); err != nil {
		panic(err) // no such flag: a bug that every test finds
	}
}

// completeArgument picks completions from the placeholder in the usage line, such as NODE in "reboot ENV NODE".
func completeArgument(cmd *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	words := strings.Fields(cmd.Use)
	if len(args) >= len(words)-1 && !strings.Contains(cmd.Use, "...") {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	var values []string
	switch word := strings.Trim(words[min(len(args)+1, len(words)-1)], "[]."); {
	case word == "ENV", word == "DIR":
		return nil, cobra.ShellCompDirectiveFilterDirs
	case word == "NODE":
		values = nodeNames(cmd, args)
	case word == "NAME" && cmd.Name() == "iam":
		values = inFile(args, keyNames)
	case word == "NAME" && cmd.Parent().Name() == "secrets":
		values = inFile(args, func(e *estate.Estate) []string { return slices.Sorted(maps.Keys(e.Secrets.Values)) })
	case word == "NAME":
		values = inFile(args, stepNames(blueprint.KindAddOn))
	case word != "FIELD" && !strings.HasSuffix(word, "ID"):
		return nil, cobra.ShellCompDirectiveDefault
	}
	return slices.DeleteFunc(values, func(v string) bool { return slices.Contains(args[1:], v) }), cobra.ShellCompDirectiveNoFileComp
}

// inFile lists names from the environment in the first argument. Completion has to be fast, so it reads only the file.
func inFile(args []string, names func(*estate.Estate) []string) []string {
	if len(args) == 0 {
		return nil
	}
	e, err := estate.Load(args[0])
	if err != nil {
		return nil
	}
	return names(e)
}

func nodeNames(_ *cobra.Command, args []string) []string {
	return inFile(args, stepNames(blueprint.KindMachine))
}

func stepNames(kind blueprint.Kind) func(*estate.Estate) []string {
	return func(e *estate.Estate) (names []string) {
		g, err := blueprint.Build(e, nil, nil)
		if err != nil {
			return nil
		}
		for _, step := range g.Steps {
			if step.Kind == kind {
				names = append(names, step.Name)
			}
		}
		return names
	}
}

func keyNames(e *estate.Estate) (names []string) {
	for _, application := range iam.Needed(e) {
		names = append(names, strings.TrimPrefix(application.Name, e.Name+"-"))
	}
	return names
}

// suggestions names the commands that are similar to a mistyped one.
func suggestions(cmd *cobra.Command, args []string) string {
	if len(args) == 0 || !cmd.HasSubCommands() {
		return ""
	}
	cmd.SuggestionsMinimumDistance = 2
	var names []string
	for _, name := range cmd.SuggestionsFor(args[0]) {
		names = append(names, cmd.CommandPath()+" "+name)
	}
	if len(names) == 0 {
		return ""
	}
	return "did you mean " + strings.Join(names, " or ") + "? If not, "
}

// requestedFormat finds --output in a wrong command line, so that the error comes in that format.
func requestedFormat(args []string) string {
	form := "text"
	line := &cobra.Command{FParseErrWhitelist: cobra.FParseErrWhitelist{UnknownFlags: true}}
	line.SetOut(io.Discard)
	line.SetErr(io.Discard)
	line.Flags().StringVarP(&form, "output", "o", form, "")
	line.Flags().BoolP("help", "h", false, "")
	_ = line.ParseFlags(args) // the error is already being reported
	return form
}

// versions is the JSON output of version.
type versions struct {
	Bastide          string `json:"bastide"`
	Go               string `json:"go"`
	Platform         string `json:"platform"`
	Kubernetes       string `json:"kubernetesDefault"`
	Tables           string `json:"tablesDate"`
	NewestTalos      string `json:"newestTalos"`
	NewestKubernetes string `json:"newestKubernetes"`
}

func init() { add("about", (*app).versionCommand) }

func (a *app) versionCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "version",
		Short:   "Print the version of this build",
		Example: "  bastide version --output json",
		RunE: func(*cobra.Command, []string) error {
			a.showVersion()
			return nil
		},
	}
}

func (a *app) showVersion() {
	newest := estate.TalosMinors[len(estate.TalosMinors)-1]
	v := versions{Version, runtime.Version(), runtime.GOOS + "/" + runtime.GOARCH, constants.DefaultKubernetesVersion,
		estate.TablesDate, newest.Newest, estate.ProvenTalos().Latest}
	a.ui.Result("version", fmt.Sprintf("bastide %s (%s, %s)", v.Bastide, v.Go, v.Platform), v)
	a.ui.Notice(fmt.Sprintf("its list of versions is dated %s, and ends with Talos %s and Kubernetes %s",
		v.Tables, v.NewestTalos, v.NewestKubernetes))
}

package door

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"bastide/internal/outcome/shell"
)

// EstateVariable tells a program behind the door the estate's name.
const EstateVariable = "BASTIDE_ESTATE"

// UserShell is the command for Child.Shell. It is nil if no person could use it.
func UserShell(getenv func(string) string, in, out *os.File) []string {
	if !onTerminal(in) || !onTerminal(out) {
		return nil
	}
	return []string{cmp.Or(getenv("SHELL"), "/bin/sh")}
}

// markPrompt puts the estate's name before a prompt that lacks it.
const markPrompt = `case ${PS1-} in *"($BASTIDE_ESTATE) "*) ;; *) PS1="($BASTIDE_ESTATE) ${PS1-}" ;; esac`

// A theme can set the prompt before each command, so bash and zsh mark it after all other hooks.
const (
	bashStart = "if [ -r ~/.bashrc ]; then . ~/.bashrc; fi\n"
	bashEnd   = `if [ -n "${PROMPT_COMMAND[1]+set}" ]; then PROMPT_COMMAND+=('` + markPrompt + `')
else PROMPT_COMMAND="${PROMPT_COMMAND-}"$'\n''` + markPrompt + `'
fi
`
	// The user's .zshenv can set ZDOTDIR, and the system's zshrc can derive HISTFILE from ours.
	zshEnv = `if [[ -r ${ZDOTDIR:-$HOME}/.zshenv ]]; then source "${ZDOTDIR:-$HOME}/.zshenv"; fi
_bastide_user=${ZDOTDIR-}
ZDOTDIR=$_bastide_own
`
	zshStart = `if [[ -n $_bastide_user ]]; then ZDOTDIR=$_bastide_user; else unset ZDOTDIR; fi
if [[ ${HISTFILE-} == "$_bastide_own"/* ]]; then HISTFILE=${ZDOTDIR:-$HOME}/${HISTFILE:t}; fi
unset _bastide_user _bastide_own
if [[ -r ${ZDOTDIR:-$HOME}/.zshrc ]]; then source "${ZDOTDIR:-$HOME}/.zshrc"; fi
`
	zshEnd = `_bastide_prompt() { ` + markPrompt + ` }
precmd_functions+=(_bastide_prompt)
`
	// The user's prompt runs first, because it may show the last exit code.
	fishEnd = `functions --copy fish_prompt _bastide_prompt
function fish_prompt
    set -l lines (_bastide_prompt)
    printf '(%s) ' $BASTIDE_ESTATE
    string join \n -- $lines
end
`
	// The shell expands the variables in ENV.
	shStart = `eval "_bastide_user=\"${ENV-}\""
if [ -f "$_bastide_user" ]; then . "$_bastide_user"; fi
unset _bastide_user
`
)

// startShell makes a shell read the user's start files, and then ours. Ours marks the prompt, and sets the door's
// variables again: a start file that exports KUBECONFIG would send commands to another cluster than the prompt names.
func startShell(cmd *exec.Cmd, l *runDir, proxied bool, pinned []string) error {
	names := append([]string{EstateVariable, "KUBECONFIG", "TALOSCONFIG"}, pinned...)
	if proxied {
		names = append(names, "HTTPS_PROXY", "https_proxy", "NO_PROXY", "no_proxy")
	}
	ours := entries(cmd.Env, names...)
	switch filepath.Base(cmd.Args[0]) {
	case "bash":
		path, err := l.put("bashrc", []byte(bashStart+shell.Exports(ours)+bashEnd))
		cmd.Args = append(cmd.Args, "--rcfile", path)
		return err
	case "zsh":
		if _, err := l.put(".zshenv", []byte("_bastide_own=$ZDOTDIR\n"+divert(cmd, "ZDOTDIR", l.dir)+zshEnv)); err != nil {
			return err
		}
		_, err := l.put(".zshrc", []byte(zshStart+shell.Exports(ours)+zshEnd))
		return err
	case "fish":
		path, err := l.put("start.fish", []byte(fishExports(ours)+fishEnd))
		cmd.Args = append(cmd.Args, "--init-command", "source "+fishWord(path))
		return err
	}
	const file = "shrc" // for every POSIX shell
	_, err := l.put(file,
		[]byte(divert(cmd, "ENV", filepath.Join(l.dir, file))+shStart+shell.Exports(ours)+markPrompt+"\n"))
	return err
}

// divert sets a variable, and returns the command that restores it.
func divert(cmd *exec.Cmd, name, value string) string {
	restore := shell.Exports(entries(cmd.Env, name))
	cmd.Env = append(without(cmd.Env, name), name+"="+value)
	return restore
}

// entries returns NAME=VALUE for each variable, or NAME if it is not set.
func entries(environ []string, names ...string) []string {
	var out []string
	for _, name := range names {
		found := name
		for _, entry := range environ {
			if strings.HasPrefix(entry, name+"=") {
				found = entry
			}
		}
		out = append(out, found)
	}
	return out
}

func fishExports(environ []string) string {
	var b strings.Builder
	for _, entry := range environ {
		if name, value, set := strings.Cut(entry, "="); set {
			b.WriteString("set --global --export " + name + " " + fishWord(value) + "\n")
		} else {
			b.WriteString("set --global --unexport " + name + "\n") // hides a universal one, without erasing it
		}
	}
	return b.String()
}

func fishWord(text string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(text) + "'"
}

package door

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/creack/pty"

	"bastide/internal/tier"
)

// Each shell reads the user's start file, which sets the prompt and KUBECONFIG. The door's name and variables win.
func TestShellNamesTheEstate(t *testing.T) {
	const posix = "export KUBECONFIG=/other NO_PROXY='*' MINE=read SCW_API_URL=real SCW_PROFILE=real\n"
	for _, c := range []struct {
		name, shell string
		files       map[string]string
		env         []string
	}{
		{"bash", "bash", map[string]string{".bashrc": posix + "PS1='own> '"}, nil},
		{"bash with a theme", "bash", map[string]string{".bashrc": posix + `PROMPT_COMMAND='PS1="own> ";'`}, nil},
		{"bash with hooks", "bash", map[string]string{".bashrc": posix + `PROMPT_COMMAND=(true 'PS1="own> "')`}, nil},
		{"sh", "sh", map[string]string{"rc": posix + "PS1='own> '"}, []string{"ENV=$HOME/rc"}},
		{"zsh", "zsh", map[string]string{".zshenv": "skip_global_compinit=1", ".zshrc": posix + "PROMPT='own> '"}, nil},
		{"zsh with a theme and ZDOTDIR", "zsh", map[string]string{".zshenv": "skip_global_compinit=1; ZDOTDIR=~/z",
			"z/.zshrc": posix + "theme() { PROMPT='own> ' }; precmd_functions=(theme)"}, nil},
		{"fish", "fish", map[string]string{".local/share/fish/generated_completions/none": "", // or it reads all man pages
			".config/fish/config.fish": "set -gx SCW_API_URL real; set -gx SCW_PROFILE real; " +
				"set -gx KUBECONFIG /other; set -gx NO_PROXY '*'; set -gx MINE read; function fish_prompt; echo -n 'own> '; end"},
			nil},
	} {
		if !tier.Soak && (c.shell == "zsh" || c.shell == "fish") {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			program := findShell(t, c.shell)
			home := homeWith(t, c.files)
			l := &runDir{dir: filepath.Join(t.TempDir(), `it's a \ folder`)}
			if err := os.Mkdir(l.dir, 0o700); err != nil {
				t.Fatal(err)
			}
			_, proxy := proxied(t, ProxyConfig{})
			child := Child{Estate: "prod", Shell: true, Argv: []string{program}, Env: append(c.env, "HOME="+home, "TERM=dumb", "PATH="+os.Getenv("PATH"))}
			child.Env = append(child.Env, "SCW_API_URL=simulated")
			child.Pinned = []string{"SCW_API_URL", "SCW_PROFILE"}
			cmd, err := child.command(program, l, proxy)
			if err != nil {
				t.Fatal(err)
			}
			cmd.SysProcAttr = nil
			person, err := pty.Start(cmd)
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = person.Close() }()
			const variables = "$MINE|$BASTIDE_ESTATE|$KUBECONFIG|$NO_PROXY|$SCW_API_URL$SCW_PROFILE"
			if _, err := person.WriteString("true\nsh -c 'echo \"<" + variables + ">\"'\nexit 7\n"); err != nil {
				t.Fatal(err)
			}
			out, _ := io.ReadAll(person) // a terminal that everybody left gives an error
			_ = cmd.Wait()
			screen := string(out)
			want := "<read|prod|" + filepath.Join(l.dir, kubeconfigFile) + "||simulated>"
			checkPrompts(t, screen)
			if !strings.Contains(screen, want) || cmd.ProcessState.ExitCode() != 7 {
				t.Errorf("want %s and exit code 7, got %d after:\n%s", want, cmd.ProcessState.ExitCode(), screen)
			}
		})
	}
}

// findShell returns the path of a shell. Only the soak tier may lack one.
func findShell(t *testing.T, name string) string {
	t.Helper()
	program, err := exec.LookPath(name)
	if err != nil && tier.Soak {
		t.Skip(err)
	} else if err != nil {
		t.Fatal(err)
	}
	return program
}

// homeWith creates a home directory with these files.
func homeWith(t *testing.T, files map[string]string) string {
	t.Helper()
	home := t.TempDir()
	for name, text := range files {
		path := filepath.Join(home, name)
		if os.MkdirAll(filepath.Dir(path), 0o700) != nil || os.WriteFile(path, []byte(text+"\n"), 0o600) != nil {
			t.Fatal("cannot write", path)
		}
	}
	return home
}

func checkPrompts(t *testing.T, screen string) {
	t.Helper()
	marked := strings.Count(screen, "(prod) own>")
	if marked < 3 || marked != strings.Count(screen, "own>") || strings.Contains(screen, "(prod) (prod)") {
		t.Errorf("each prompt has to name the estate once:\n%s", screen)
	}
}

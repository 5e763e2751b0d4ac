package repository

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"bastide/internal/tier"
)

// recorder stands in for make, docker or podman. It prints its arguments, and answers info from the variable that
// has its name.
const recorder = `#!/bin/bash
name=${0##*/}
if [[ $1 == info ]]; then
	[[ ${!name} != stopped ]] && echo "${!name}"
	exit
fi
echo "called $name $*" >&2
[[ $1 != "$FAILING" ]]
`

// openShell runs tools/shell.sh as the user 501, on a machine that has these engines. Its home is HOME in the output.
func openShell(t *testing.T, engines, variables []string, args ...string) (string, error) {
	t.Helper()
	home := t.TempDir()
	path := t.TempDir()

	scripts := map[string]string{"make": recorder, "id": "#!/bin/sh\n[ $1 = -u ] && echo 501 || echo 20\n"}
	for _, engine := range engines {
		scripts[engine] = recorder
	}
	for _, name := range []string{"dirname", "mkdir"} {
		scripts[name] = "#!/bin/sh\nPATH=$REAL_PATH exec " + name + ` "$@"` + "\n"
	}
	for name, script := range scripts {
		if err := os.WriteFile(filepath.Join(path, name), []byte(script), 0o755); err != nil {
			t.Fatal(err)
		}
	}

	tier.DependOn(t, "tools/shell.sh")
	cmd := exec.Command("bash", append([]string{"tools/shell.sh"}, args...)...)
	cmd.Env = append([]string{"PATH=" + path, "HOME=" + home, "REAL_PATH=" + os.Getenv("PATH")}, variables...)
	out, err := cmd.CombinedOutput()

	return strings.ReplaceAll(string(out), home, "HOME"), err
}

func TestTheShellFitsTheEngine(t *testing.T) {
	t.Chdir(root)
	for name, c := range map[string]struct{ variables, want []string }{
		"Docker on Apple's processors": {
			[]string{"podman=stopped", "docker=aarch64 [name=seccomp]"},
			[]string{
				"make linux ARCH=arm64", "TARGETARCH=arm64 --build-arg USER_ID=501 bin\n",
				"docker run --rm --init --interactive --user 501:20 ",
				"--volume /envs --volume HOME/bastide-environments/staging:/envs/staging ",
				" --network none bastide-shell-501 bash",
			},
		},
		"Docker without root": {
			[]string{"ENGINE=docker", "podman=amd64", "docker=x86_64 [name=rootless]"},
			[]string{"make linux ARCH=amd64", "USER_ID=0", "docker run --rm --init --interactive --user 0:0 "},
		},
		"Podman without root": {
			[]string{"podman=amd64 rootless", "BASE=local", "DIR=~/my envs/prod/"},
			[]string{"BASE=local bin\n", "--userns keep-id --user 501:20 ", "HOME/my envs/prod:/envs/prod "},
		},
	} {
		out, err := openShell(t, []string{"docker", "podman"}, c.variables, "--network", "none")
		if err != nil {
			t.Fatalf("%s: %v\n%s", name, err, out)
		}

		for _, want := range c.want {
			if !strings.Contains(out, want) {
				t.Errorf("%s: the output lacks %q:\n%s", name, want, out)
			}
		}
	}
}

func TestTheShellRefusesBeforeItBuilds(t *testing.T) {
	t.Chdir(root)
	docker := []string{"docker"}
	for _, c := range []struct {
		engines        []string
		variable, want string
	}{
		{nil, "ENGINE=", "podman or docker was not found in PATH"},
		{docker, "ENGINE=podman", "but podman was not found in PATH"},
		{docker, "ENGINE=lxc", "Use ENGINE=docker or ENGINE=podman"},
		{docker, "docker=stopped", "docker is installed, but does not answer"},
		{docker, "docker= []", "docker is installed, but does not answer"},
		{docker, "docker=s390x []", "needs amd64 or arm64"},
		{docker, "DIR=a:b", "its path has a colon"},
		{docker, "DIR=Makefile", "is not a folder"},
	} {
		out, err := openShell(t, c.engines, []string{c.variable})
		if err == nil || !strings.Contains(out, c.want) || strings.Contains(out, "called") {
			t.Errorf("%s: %q, want only %q; error: %v", c.variable, out, c.want, err)
		}
	}
}

func TestAFailedBuildOpensNoOldImage(t *testing.T) {
	t.Chdir(root)
	for _, step := range []string{"linux", "build"} {
		out, err := openShell(t, []string{"docker"}, []string{"docker=x86_64 []", "FAILING=" + step})
		if err == nil || !strings.Contains(out, " "+step+" ") || strings.Contains(out, "docker run") {
			t.Errorf("%s failed, and the script printed %q; error: %v", step, out, err)
		}
	}
}

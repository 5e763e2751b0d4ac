package advice

import "testing"

func TestCommandsCanBePasted(t *testing.T) {
	for want, command := range map[string]Command{
		"bastide up 'my env' --ttl 4h":                   Up("--ttl", "4h"),
		"bastide door 'my env' -- kubectl get pod 'a b'": Kubectl("get", "pod", "a b"),
		"bastide secrets set 'my env' ENV":               Bastide("secrets", "set", Env, "ENV"),
		"bastide iam 'my env' storage | sh":              Bastide("iam", Env, "storage", Pipe, "sh"),
		"scw instance server reboot a; echo ';' '|'":     Sequence(Command{"scw", "instance", "server", "reboot", "a"}, Command{"echo", ";", "|"}),
		"bastide restore 'my env' --lost cp-1,cp-2":      Bastide("restore", Env).WithList("--lost", []string{"cp-1", "cp-2"}),
		"bastide restore 'my env'":                       Bastide("restore", Env).WithList("--lost", nil),
	} {
		if got := Fill(command.String(), "'my env'"); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestAUsersTextIsNotFilled(t *testing.T) {
	const text = "the Dockerfile has ENV PATH, and bastide does not know ENV"
	if got := Fill(text, "staging"); got != text {
		t.Error(got)
	}
}

func TestTheFirstCommandIsTheOneToRun(t *testing.T) {
	edit := Sayf("write `%s`", "count: 3")
	do := edit.And(Run(Bastide("plan", Env), "shows it")).And(Sayf("then run `%s`", Up()))
	if edit.Command != nil || !do.Command.Is("bastide", "plan") {
		t.Errorf("the commands are %q and %q", edit.Command, do.Command)
	}
	if want := "write `count: 3`; run `bastide plan ENV`, which shows it; then run `bastide up ENV`"; do.Text != want {
		t.Error(do.Text)
	}
}

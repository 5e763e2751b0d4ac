package advice

import "testing"

func TestCommandsCanBePasted(t *testing.T) {
	for want, command := range map[string]Command{
		"bastide up 'my env' --ttl 4h":               Up("--ttl", "4h"),
		"bastide kubectl 'my env' get pod 'a b'":     Kubectl("get", "pod", "a b"),
		"bastide secrets set 'my env' ENV":           Bastide("secrets", "set", Env, "ENV"),
		"bastide iam 'my env' storage | sh":          Bastide("iam", Env, "storage", Pipe, "sh"),
		"scw instance server reboot a; echo ';' '|'": Sequence(Command{"scw", "instance", "server", "reboot", "a"}, Command{"echo", ";", "|"}),
		"bastide restore 'my env' --lost cp-1,cp-2":  Bastide("restore", Env).WithList("--lost", []string{"cp-1", "cp-2"}),
		"bastide restore 'my env'":                   Bastide("restore", Env).WithList("--lost", nil),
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

func TestQuotationsAreNotFilled(t *testing.T) {
	for text, want := range map[string]string{
		`name: "bastide up ENV" is wrong; run bastide plan ENV.`:   `name: "bastide up ENV" is wrong; run bastide plan prod.`,
		`{"what":"\"a bastide up ENV\" is","do":"bastide up ENV"}`: `{"what":"\"a bastide up ENV\" is","do":"bastide up prod"}`,
		`"a" needs bastide up ENV, as does "b"`:                    `"a" needs bastide up prod, as does "b"`,
		`"cut… needs bastide up ENV, as does "b"`:                  `"cut… needs bastide up prod, as does "b"`,
		`eval "$(bastide output ENV)"`:                             `eval "$(bastide output prod)"`,
	} {
		if got := Fill(text, "prod"); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestTheEnvironmentIsFilledOnce(t *testing.T) {
	for env, want := range map[string]string{"ENV/prod": "ENV/prod", "ENV-prod": "ENV-prod", "ENV.old": "ENV.old", "ENV.": "./ENV."} {
		if got := Fill(Fill(Up().String(), env), env); got != "bastide up "+want {
			t.Errorf("%s: %s", env, got)
		}
	}
}

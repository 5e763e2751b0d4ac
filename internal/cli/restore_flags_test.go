package cli_test

import (
	"testing"

	"bastide/internal/outcome"
)

func TestRestoreRefusesFlagsThatWouldChooseOtherData(t *testing.T) {
	s := newStage(t)
	for says, flags := range map[string][]string{
		"--snapshot is empty":                     {"--snapshot", ""},
		"--at is empty":                           {"--at", " "},
		"--file is empty":                         {"--file="},
		"--point is empty":                        {"--database", "app", "--point", ""},
		"--database is empty":                     {"--database", ""},
		"--namespace is empty":                    {"-n", ""},
		"--rebuild is empty":                      {"--rebuild", "/"},
		"--from is empty":                         {"--point", "latest", "--from", ""},
		"--from does not know replika":            {"--point", "latest", "--from", "replika"},
		"--namespace is given more than once":     {"-n", "shop", "-n", "acme"},
		"--database is given more than once":      {"--database", "a", "--database", "b"},
		"--namespace cannot be used with --datab": {"-n", "shop", "--database", "app"},
		"--claim is empty":                        {"-n", "shop", "--claim", "a", "--claim", ""},
		"--claim cannot be used with":             {"--claim", "data", "--point", "latest"},
		"--as is empty":                           {"-n", "shop", "--claim", "a", "--as", ""},
		"--as is another name":                    {"-n", "shop", "--claim", "a,b", "--as", "c"},
		"--as needs --claim":                      {"-n", "shop", "--as", "other"},
		"--print cannot be used with":             {"--print"},
		"--lost cannot be used with --namespace":  {"-n", "shop", "--lost", "small-cp-1"},
		"--point and --at":                        {"--database", "app", "--point", "2026-12-24T06:00:00Z", "--at", "2026-12-23"},
		"which means UTC":                         {"--at", "2026-12-24 13:00:00 CET"},
	} {
		s.want(outcome.Refused, says, append([]string{"restore", s.Env, "--confirm", "small"}, flags...)...)
	}
	if calls := s.writes(); len(calls) > 0 {
		t.Errorf("calls that change something: %q", calls)
	}
}

package rehearse

import (
	"fmt"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/ui"
)

// unrehearsedVPC says that the copy of the file has no network.vpc.
func unrehearsedVPC(e *estate.Estate) []ui.NotRehearsed {
	if e.Network.VPC == "" {
		return nil
	}

	return []ui.NotRehearsed{{What: "network.vpc",
		Why: "the simulated region does not have your VPC, so the estate got its own there",
		Do:  fmt.Sprintf("run `%s`, which checks the real one", advice.Bastide("plan", advice.Env))}}
}

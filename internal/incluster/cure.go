package incluster

import (
	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
)

// Cure names what helps a failing pod. The Lease has only this name, so that nobody in the cluster can choose the
// command that an admin is advised to run.
type Cure string

// The cures. Any other value stands for reading the log.
const (
	GrantRights Cure = "rights"
	RenewKey    Cure = "key"
	Apply       Cure = "settings"
	Update      Cure = "build"
	Restart     Cure = "restart"
)

// Advice returns the cure with its command.
func (c Cure) Advice() advice.Advice {
	do := c.describe()
	do.ID = string(c)

	return do
}

func (c Cure) describe() advice.Advice {
	iam := advice.Bastide("iam", advice.Env, estate.MaintainName)

	switch c {
	case GrantRights:
		return advice.Run(iam.With(advice.Pipe, "sh"), "gives the pod's API key its rights")
	case RenewKey:
		return advice.Sayf("run `%s`, then `%s`", iam.With("--new-key", advice.Pipe, "sh"), advice.Up())
	case Apply:
		return advice.Run(advice.Up(), "gives it today's")
	case Update:
		return advice.Sayf("the pod's bastide may be older than the file; run `%s` with a newer one", advice.Up())
	case Restart:
		return advice.Sayf("look at Scaleway's console; to begin the task again, run `%s`",
			advice.Kubectl("--namespace", "kube-system", "delete", "pod", "--selector", "app="+estate.MaintainPod))
	}
	return advice.Run(Logs, "shows why")
}

// CureWith returns the cure that gives an advice, or the empty one.
func CureWith(do advice.Advice) Cure { return Cure(do.ID) }

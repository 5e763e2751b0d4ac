package scaleway

import (
	"fmt"

	"bastide/internal/outcome/shell"
)

// EndKeys returns a command that deletes the keys which bastide iam created for an application in a
// project. It leaves the application, because an estate of the same name in another project may use it.
func EndKeys(application, project string) string {
	template := fmt.Sprintf(
		`template={{ if and (eq .Description %q) (eq .DefaultProjectID %q) }}{{ .AccessKey }}{{ end }}`, application, project)
	return "scw iam api-key delete $(" + shell.Command("scw", "iam", "api-key", "list", "description="+application, "-o",
		template) + ")"
}

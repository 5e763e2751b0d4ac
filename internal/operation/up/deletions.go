package up

import (
	"context"
	"slices"
	"strings"

	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
)

// DataClasses are the classes of data that up can delete after they were removed from the file.
var DataClasses = []blueprint.Data{
	blueprint.DataPostgres, blueprint.DataBuckets, blueprint.DataRegistry, blueprint.DataSecrets, blueprint.DataAddresses,
}

// permitData refuses --delete-data for other classes, and for a protected estate.
func permitData(ctx context.Context, s *session.Session, classes []blueprint.Data) error {
	for _, class := range classes {
		if !slices.Contains(DataClasses, class) {
			return outcome.Refuse("nothing was done", class+" is not a class of data that up can delete",
				"give --delete-data one or more of "+strings.Join(DataClasses, ", "))
		}
	}
	if len(classes) == 0 {
		return nil
	}

	why, err := whyProtected(ctx, s)
	if err != nil {
		return err
	}
	if why == "" {
		return nil
	}
	return outcome.Refuse(s.Estate.Name+" is protected, so nothing was deleted", why,
		"if you mean to delete this data, write protected: false in "+s.Estate.File+" and run the command again")
}

// whyProtected returns the reason why the estate is protected, or nothing if it is not.
func whyProtected(ctx context.Context, s *session.Session) (string, error) {
	if s.Estate.IsProtected() {
		return s.Estate.File + ", or a file that it extends, says protected: true", nil
	}
	if s.Estate.LiftsProtection() {
		return "", nil
	}

	bucket, err := s.Store()
	if err != nil {
		return "", err
	}
	if protected, err := bucket.Protected(ctx); err != nil || !protected {
		return "", err
	}
	return s.Estate.WhyStillProtected(), nil
}

// askForName makes the user type the estate's name if the proposal deletes data.
func askForName(p *operation.Proposal) {
	if classes := p.Plan.DeletedData(); len(classes) > 0 {
		p.Loss = "This applies the plan, and permanently deletes the data that was removed from the file (" +
			strings.Join(classes, ", ") + ")"
		p.Resume += " --confirm " + shell.Word(p.Plan.Estate)
	}
}

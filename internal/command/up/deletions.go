package up

import (
	"context"
	"slices"
	"strings"

	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
)

// DataClasses are the classes of data that up can delete after they were removed from the file.
var DataClasses = []blueprint.Data{
	blueprint.DataPostgres, blueprint.DataBuckets, blueprint.DataRegistry, blueprint.DataSecrets, blueprint.DataAddresses,
	blueprint.DataLocal,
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

// keepLocalData refuses the steps that delete local data, unless the user has named its class.
func keepLocalData(p plan.Plan, named []blueprint.Data) plan.Plan {
	if slices.Contains(named, blueprint.DataLocal) {
		return p
	}
	return p.KeepingLocalData(advice.Say("to lose that data, add --delete-data " + blueprint.DataLocal))
}

// askForName makes the user type the estate's name if the proposal deletes data.
func askForName(p *operation.Proposal) {
	if classes := p.Plan.DeletedData(); len(classes) > 0 {
		p.Loss = "This applies the plan, and permanently deletes data (" + strings.Join(classes, ", ") + ")"
		p.Resume += " --confirm " + shell.Word(p.Plan.Estate)
	}
}

package values

import (
	"context"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway"
	"bastide/internal/vault"
)

func (r *Reader) askForCertificate(ctx context.Context) (string, error) {
	cloud, err := r.Cloud(ctx)
	if err != nil {
		return "", err
	}

	ctx, cancel := context.WithTimeout(ctx, secretManagerTimeout)
	defer cancel()
	return scaleway.DatabaseCertificate(ctx, cloud)
}

// fromInstance returns the database's certificate. It is no secret, but a Secret has to keep it while it cannot be
// read, and get the new one together with a new instance's address.
func fromInstance(name string, read func() (string, error)) (vault.Secret, Unread) {
	const what = "the database's certificate cannot be read"
	u := Unread{Name: name}

	certificate, err := read()
	switch {
	case err != nil:
		why, do := outcome.Explain(err)
		u.Error = outcome.CannotTell(what, why, do.Or(advice.Say("run the command again")))
	case certificate == "":
		u.Missing = true
		u.Error = outcome.Refuse(what, "the estate has no database instance yet", advice.Sayf("run `%s`", advice.Up()))
	}
	return vault.NewSecret(certificate), u
}

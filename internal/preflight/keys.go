package preflight

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/estate/iam"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/identity"
)

// checkStoredKeys looks at the keys of programs in the cluster. One that does not work would show only at the end
// of a run, when everything is bought. In an outage it only warns, because etcd starts without these keys.
func checkStoredKeys(ctx context.Context, in Input) List {
	if in.Key == nil {
		return nil
	}
	secrets := in.Estate.KeySecrets()
	return joinMissingKeys(each(slices.Sorted(maps.Keys(secrets)), func(program string) List {
		applied := slices.ContainsFunc(in.Plan.Actions, func(a plan.Action) bool {
			return a.Step.ID == blueprint.ID(blueprint.KindAddOn, program) && a.Op != plan.Keep
		})
		// A new node takes no pods until the cloud controller has found its server.
		releases := program == estate.CloudControllerName &&
			len(created[blueprint.Server](in.Plan))+len(created[blueprint.MetalServer](in.Plan)) > 0
		if !applied && !releases {
			return nil
		}
		applied = applied && (!in.Restoring || !estate.IsSafeguard(program))
		key, err := in.Key(ctx, program, secrets[program])
		switch {
		case api.Forbidden(err):
			return unreadKey(ctx, in, program, secrets[program]).blocksIf(applied)
		case err != nil:
			return From(err).blocksIf(applied)
		case program == estate.ArgoCDName: // only its repository knows that one
			return nil
		}
		return tryKey(ctx, in, program, secrets[program], key).blocksIf(releases || (in.First && in.buys()))
	})).blocksIf(!in.Outage)
}

// joinMissingKeys makes one problem of many missing keys, so that a first plan fits on a screen.
func joinMissingKeys(all List) List {
	const most = 3
	var programs []string
	rest := slices.DeleteFunc(slices.Clone(all), func(p Precondition) bool {
		missing, is := errors.AsType[identity.NoKeyError](p.Err)
		if is && p.Blocks {
			programs = append(programs, missing.Program)
		}
		return is && p.Blocks
	})
	if len(programs) <= most {
		return all
	}
	return append(refuse("the add-ons have no API keys", "Secret Manager has none for "+strings.Join(programs, ", "),
		advice.Sayf("run the commands that `%s` prints", advice.Bastide("iam", advice.Env, iam.Cluster))), rest...)
}

// checkNewSecrets warns that the policy of addons.secretsKey names the secrets that the file had when it was set.
func checkNewSecrets(_ context.Context, in Input) List {
	var names []string
	for _, a := range in.Plan.Having(plan.Create) {
		if a.Step.ID == blueprint.ID(blueprint.KindAddOn, estate.SecretsKeyName) {
			return nil // the key is new too
		}
		if a.Step.Kind == blueprint.KindSecret {
			names = append(names, a.Step.Name)
		}
	}
	if in.Estate.Addons.SecretsKey == nil || in.First || names == nil {
		return nil
	}
	return warn("the API key of addons.secretsKey may not read "+strings.Join(names, ", "),
		"its policy names each secret that it reads",
		advice.Sayf("run `%s`, unless you have since the file changed", storeKey("secrets")))
}

// storeKey creates an API key for a program in the cluster, and stores it in Secret Manager.
func storeKey(program string) advice.Command {
	return advice.Bastide("iam", advice.Env, program, advice.Pipe, "sh")
}

// unreadKey checks that a stored key exists, if the user's own key may list secrets but not read them, as in CI.
func unreadKey(ctx context.Context, in Input, program, secret string) List {
	if err := in.Cloud.Identity().HasKey(ctx, program, secret); err != nil {
		return From(err)
	}
	return refuse("the key of the add-on "+program+" cannot be read",
		"your API key may not read the secret "+secret+" in Secret Manager",
		advice.Sayf("use the key from `%s`, or give yours SecretManagerSecretAccess", newOwnKey)).local()
}

// tryKey tests the stored key of a program with one read call to the product that the program uses.
func tryKey(ctx context.Context, in Input, program, secret string, key identity.Key) List {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	what := "the API key of the add-on " + program + " does not work"
	do := advice.Sayf("store a new one with `%s`", storeKey(program))
	lacks := func(right string) List {
		return refuse(what, "the key in the secret "+secret+" may not "+right+" in the project",
			do.And(advice.Say("a new key may need two minutes until it works")))
	}
	product := scaleway.Instances
	switch {
	case program == estate.StorageName:
		product = scaleway.BlockStorage
	case program == estate.SecretsKeyName:
		product = scaleway.SecretManager
	case program == estate.CloudControllerName && len(created[blueprint.MetalServer](in.Plan)) > 0 && !in.First:
		product = scaleway.ElasticMetal // the key may be older than the first such pool
	}
	cloud, err := scaleway.As(ctx, in.API, key)
	if err == nil {
		err = cloud.Try(ctx, product)
	}
	denied := errors.Is(err, scaleway.ErrKeyDenied)
	switch {
	case errors.Is(err, scaleway.ErrKeyRejected):
		return refuse(what, "Scaleway does not accept the key in the secret "+secret+": it has expired, or was deleted", do)
	case program == estate.MaintainName && err == nil:
		return checkPodRights(ctx, in, cloud, key)
	case program == estate.BackupName && (denied || err == nil):
		// It may only write, so a denial shows that it is valid. Only IAM knows more.
		if rights, err := in.Cloud.Identity().Rights(ctx, key.Access.Reveal()); err == nil &&
			scaleway.ObjectStorage.OnlyReadBy(rights) {
			return lacks("write objects")
		}
	case denied && !in.First &&
		(product != scaleway.ElasticMetal || cloud == nil || cloud.Try(ctx, scaleway.Instances) != nil):
		return warn("the API key of the add-on "+program+" may not work",
			"the key in the secret "+secret+" may not read "+string(product)+
				" from this machine; that is right if its policy admits only the cluster's address",
			advice.Sayf("otherwise %s", do))
	case denied:
		return lacks("read " + string(product))
	case err != nil: // its text would show the access key
		return warn("the API key of the add-on "+program+" could not be tried",
			"Scaleway gave no usable answer to a reading with it",
			"run the command again")
	}
	return nil
}

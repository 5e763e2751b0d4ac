package problem

import "bastide/internal/outcome/advice"

// Keys and certificates.
var (
	Expired = define(Entry{
		Name:     "expired",
		Topic:    OfKeys,
		Severity: Critical,
		Meaning:  "A certificate authority, an API key, a person's credentials or a host's certificate has expired.",
		Do: advice.Sayf("Renew it with the command of the message. For a person, an admin runs `%s` and commits the "+
			"person's file.",
			advice.Up()),
	})

	ExpiresSoon = define(Entry{
		Name:     "expires-soon",
		Topic:    OfKeys,
		Severity: Warning,
		Meaning: "`maintain` has found that a certificate authority, an API key, a person's credentials or a host's " +
			"certificate will expire soon. The message has the date.",
		Do: advice.Say("Renew it with the command of the message, before that date."),
	})

	RotationDue = define(Entry{
		Name:     "rotation-due",
		Topic:    OfKeys,
		Severity: Warning,
		Meaning: "`maintain` has found that a person who lost access to Talos may still know the token with which nodes " +
			"join.",
		Do: advice.Sayf("Run `%s`: see [why](roles.md#when-a-person-loses-access-to-talos).",
			advice.Bastide("secrets", "rotate", advice.Env)),
	})
)

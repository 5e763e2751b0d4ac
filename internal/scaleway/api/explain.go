package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/outcome/advice"
)

// Access is how Scaleway is reached, for messages. The access key is no secret.
type Access struct{ Key, From, Endpoint string }

func (a Access) String() string {
	return fmt.Sprintf("the API key %s of %s", cmp.Or(a.Key, "in use"), cmp.Or(a.From, "your settings"))
}

// Again is the advice for what may go better next time; ReadAgain is the same
// before anything was changed.
const (
	Again     = "run the command again; it continues where this one stopped"
	ReadAgain = "run the command again; nothing was changed"
)

// explain turns an error into what a person needs: the reason, and what to do. again is Again or ReadAgain.
func (c *Caller) explain(err error, again string) (why string, do advice.Advice) {
	var (
		quota    *scw.QuotasExceededError
		stock    *scw.OutOfStockError
		denied   *scw.PermissionsDeniedError
		invalid  *scw.InvalidArgumentsError
		locked   *scw.ResourceLockedError
		auth     *scw.DeniedAuthenticationError
		pre      *scw.PreconditionFailedError
		missing  *scw.ResourceNotFoundError
		busy     *scw.TransientStateError
		response *scw.ResponseError
	)
	switch {
	case errors.As(err, &quota):
		return quotas(quota), quotaAdvice(quota)
	case errors.As(err, &stock):
		return fmt.Sprintf("%s is out of stock in %s", cmp.Or(stock.Resource, "it"),
			c.Zone), advice.Say("choose another type or zone in the file, or try again later")
	case errors.As(err, &denied):
		var parts []string
		for _, d := range denied.Details {
			parts = append(parts, fmt.Sprintf("%s on %s", d.Action, d.Resource))
		}
		return fmt.Sprintf("%s lacks the permission %s in the project %s", c.access, cmp.Or(strings.Join(parts, ", "), "for it"),
			c.Project), c.permit(denied)
	case errors.As(err, &auth):
		return fmt.Sprintf("Scaleway does not accept %s: %s", c.access, cmp.Or(auth.Reason, "authentication denied")), c.otherKey()
	case errors.As(err, &invalid):
		var parts []string
		for _, d := range invalid.Details {
			parts = append(parts, strings.TrimSpace(fmt.Sprintf("%s (%s) %s", d.ArgumentName, d.Reason, d.HelpMessage)))
		}
		return "Scaleway refuses the value of " + cmp.Or(strings.Join(parts, ", "), "an argument"),
			advice.Say("correct the file")
	case errors.As(err, &locked):
		return "Scaleway locked it", advice.Say("ask Scaleway's support to unlock it")
	case errors.As(err, &pre):
		return "a precondition is not met: " + cmp.Or(pre.HelpMessage,
			pre.Precondition), advice.Say("check in the Scaleway console what uses it; then run the command again")
	case errors.As(err, &missing):
		return fmt.Sprintf("Scaleway knows no %s in the project %s",
				strings.TrimSpace(cmp.Or(missing.Resource, "such thing")+" "+missing.ResourceID), c.Project),
			advice.Say("run the command again; if that does not help, check scaleway.project in the file")
	case errors.As(err, &busy):
		return fmt.Sprintf("the %s %s is still busy (%s)", cmp.Or(busy.Resource, "thing"), busy.ResourceID,
			busy.CurrentState), advice.Say(again)
	case errors.As(err, &response):
		return c.answered(response, again)
	}
	why, text := c.unanswered(err, again)
	return why, advice.Say(text)
}

// quotaAdvice names deleting last, because what uses the quota may be in a region that does not answer.
func quotaAdvice(err *scw.QuotasExceededError) advice.Advice {
	otherType := ""
	for _, d := range err.Details {
		if strings.HasPrefix(d.Resource, "cp_servers_type_") || strings.HasPrefix(d.Resource, "EM_") {
			otherType = "choose another type in the file, "
		}
	}
	return advice.Say("ask Scaleway for a higher quota, " + otherType + "or delete what you do not need, " +
		"then run the command again; a quota can count all regions and projects")
}

func quotas(err *scw.QuotasExceededError) string {
	var parts []string
	for _, d := range err.Details {
		parts = append(parts, fmt.Sprintf("the quota %s allows %d and %d are in use", d.Resource, d.Quota, d.Current))
	}
	return cmp.Or(strings.Join(parts, ", "), "a quota of the project is used up")
}

// answered explains an answer without a type that the SDK knows.
func (c *Caller) answered(r *scw.ResponseError, again string) (string, advice.Advice) {
	// Without a JSON body the SDK takes the status line for the message.
	message := cmp.Or(strings.TrimSpace(strings.TrimPrefix(r.Message, fmt.Sprint(r.StatusCode))), http.StatusText(r.StatusCode))
	why := fmt.Sprintf("Scaleway answered %d: %s", r.StatusCode, message)
	do := again
	switch {
	case r.StatusCode >= 300 && r.StatusCode < 400:
		// The API never redirects: a proxy's login page does, or the address of
		// something else.
		return why + ", which redirects the call; bastide does not follow, so that nobody else gets the key",
			advice.Say("check " + c.where())
	case r.StatusCode == http.StatusUnauthorized:
		return why + ", so it does not accept " + c.access.String(), c.otherKey()
	case r.StatusCode == http.StatusForbidden:
		return fmt.Sprintf("%s, so %s may not do this in the project %s", why, c.access, c.Project), c.permit(nil)
	case r.StatusCode == http.StatusNotFound && !isObject(r.RawBody):
		return why + ", which is not the API's usual answer", advice.Say("check " + c.where())
	case r.StatusCode == http.StatusConflict:
		do = "find what is in the way in the Scaleway console and rename or delete it; then run the command again"
	case r.StatusCode == http.StatusPreconditionFailed:
		do = "check in the Scaleway console what uses it; then run the command again"
	case r.StatusCode == http.StatusTooManyRequests:
		do = "wait some minutes; then run the command again"
	case r.StatusCode == http.StatusNotImplemented:
		do = "the API does not have this call; check " + c.where()
	case r.StatusCode < 500:
		do = "correct what it names in the file or in the Scaleway settings; then run the command again"
	}
	return why, advice.Say(do)
}

// unanswered explains that there was no answer, or none that can be used.
func (c *Caller) unanswered(err error, again string) (why, do string) {
	var nobody *UnreachableError
	var lost *LostError
	switch {
	case errors.As(err, &nobody):
		return nobody.Error(), "check the network and " + c.where()
	case errors.As(err, &lost) && errors.Is(lost, context.DeadlineExceeded):
		return lost.Error(), "give it more time with --timeout, or " + again
	case errors.As(err, &lost):
		return lost.Error(), again
	case misread(err):
		return "could not understand the answer of the Scaleway API: " + strings.TrimPrefix(err.Error(), "scaleway-sdk-go: "),
			again
	}
	return strings.TrimPrefix(err.Error(), "scaleway-sdk-go: "), again
}

// where names the setting of the endpoint.
func (c *Caller) where() string {
	if c.access.Endpoint == "" {
		return "that nothing between here and Scaleway, such as a proxy, is in the way"
	}
	return "the API's address in " + c.access.Endpoint
}

func (c *Caller) otherKey() advice.Advice {
	return advice.Sayf("set %s to a valid key", cmp.Or(c.access.From, "SCW_ACCESS_KEY and SCW_SECRET_KEY"))
}

// permissionSets are IAM's names for what may be done with the things that a
// refusal names. The first word that is found decides.
var permissionSets = []struct{ word, set string }{
	{"rdb", "RelationalDatabasesFullAccess"}, {"database", "RelationalDatabasesFullAccess"}, {"endpoint", "RelationalDatabasesFullAccess"},
	{"baremetal", "ElasticMetalFullAccess"}, {"volume", "BlockStorageFullAccess"}, {"snapshot", "BlockStorageFullAccess"}, {"block", "BlockStorageFullAccess"},
	{"namespace", "ContainerRegistryFullAccess"}, {"secret", "SecretManagerFullAccess"}, {"dns", "DomainsDNSFullAccess"},
	{"ssh", "SSHKeysFullAccess"}, {"gateway", "VPCGatewayFullAccess"}, {"private_network", "PrivateNetworksFullAccess"},
	{"vpc", "VPCFullAccess"}, {"ipam", "IPAMFullAccess"}, {"lb", "LoadBalancersFullAccess"}, {"load", "LoadBalancersFullAccess"},
	{"compute", "InstancesFullAccess"}, {"instance", "InstancesFullAccess"}, {"server", "InstancesFullAccess"},
	{"security_group", "InstancesFullAccess"},
}

// permit is the advice for a refusal. Repeating the command helps only a new key.
func (c *Caller) permit(denied *scw.PermissionsDeniedError) advice.Advice {
	set := ""
	if denied != nil {
		for _, d := range denied.Details {
			set = cmp.Or(set, permissionSet(d.Resource))
		}
	}
	needed := advice.Say(set).Or(advice.Sayf("the permission sets that `%s` prints", advice.Bastide("iam", advice.Env)))
	do := advice.Sayf("give the key's IAM application %s in that project, or check scaleway.project in the file", needed)
	if !c.letIn.Load() {
		do = do.And(advice.Say("a new key may need two minutes until it works"))
	}
	return do
}

func permissionSet(resource string) string {
	if resource == "instance" { // of a database; servers are compute_servers
		return "RelationalDatabasesFullAccess"
	}
	for _, p := range permissionSets {
		if strings.Contains(strings.ToLower(resource), p.word) {
			return p.set
		}
	}
	return ""
}

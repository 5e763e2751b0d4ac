package node

import (
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"bastide/internal/sim/assume"
	"bastide/internal/sim/container"
	"bastide/internal/sim/kube"
)

// seal keeps the control plane of a sealed region from calling what its settings name. Some of these calls do not pass
// the egress selector, and Go uses no proxy for loopback, so the settings themselves have to change. The node's
// resources keep them as they are. In other regions, each method changes nothing.
type seal struct {
	on      bool
	book    *assume.Book
	nowhere string // a URL at which nothing listens
}

func (n *node) seal() seal {
	return seal{n.farm.opt.Sealed, &n.farm.Assumed, "https://" + netip.AddrPortFrom(n.loopback, 1).String()}
}

const (
	oidcProvider         = "the provider of OIDC"
	authorizationWebhook = "the authorization webhook"
)

// outwardFlags name other servers, or files that do.
var outwardFlags = words(`authentication-token-webhook-config-file authorization-webhook-config-file
	egress-selector-config-file etcd-servers-overrides master tracing-config-file`)

// flags are those of a static pod's program.
func (s seal) flags(program string, all []string) []string {
	if !s.on {
		return all
	}
	var out []string
	for _, flag := range all {
		name, value, _ := strings.Cut(strings.TrimPrefix(flag, "--"), "=")
		switch {
		case outwardFlags[name]:
			s.book.NotCalled("what --" + name + " of " + program + " names")
			continue
		case name == auditWebhookFlag: // see writeAuditWebhook
			s.book.NotCalled("the audit webhook")
		case name == "oidc-issuer-url" && strings.HasPrefix(value, "https://"): // the API server refuses others
			s.book.NotCalled(oidcProvider)
			value = s.nowhere
		case name == "authorization-mode":
			value = s.without(value, "Webhook", authorizationWebhook)
		case name == "enable-admission-plugins":
			value = s.without(value, "ImagePolicyWebhook", "the image policy webhook")
		}
		out = append(out, "--"+name+"="+value)
	}
	return out
}

func (s seal) without(list, item, what string) string {
	items := strings.Split(list, ",")
	if slices.Contains(items, item) {
		s.book.NotCalled(what)
	}
	return strings.Join(slices.DeleteFunc(items, func(other string) bool { return other == item }), ",")
}

// hides says whether the API server must not get a variable, because the region could then answer for no webhook.
func (s seal) hides(variable string) bool {
	return s.on && (strings.HasSuffix(strings.ToUpper(variable), "_PROXY") || variable == "SSL_CERT_FILE")
}

// file is the content of a file of the API server or the scheduler.
func (s seal) file(name string, content []byte) ([]byte, error) {
	change := map[string]func(object){"authentication-config.yaml": s.redirectIssuers,
		"authorization-config.yaml": s.dropAuthorizers, "scheduler-config.yaml": s.dropExtenders}[name]
	if !s.on || change == nil {
		return content, nil
	}
	var settings object
	if err := yaml.Unmarshal(content, &settings); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	change(settings)
	return json.Marshal(settings)
}

func (s seal) redirectIssuers(settings object) {
	for i, provider := range objectsIn(settings, "jwt") {
		if issuer, is := provider["issuer"].(object); is {
			s.book.NotCalled(oidcProvider)
			issuer["discoveryURL"] = fmt.Sprint(s.nowhere, "/", i) // they have to differ
		}
	}
}

func (s seal) dropAuthorizers(settings object) {
	all := objectsIn(settings, "authorizers")
	kept := slices.DeleteFunc(all, func(a object) bool { return a["type"] == "Webhook" })
	if len(kept) < len(all) {
		s.book.NotCalled(authorizationWebhook)
		settings["authorizers"] = kept
	}
}

func (s seal) dropExtenders(settings object) {
	if len(objectsIn(settings, "extenders")) > 0 {
		s.book.NotCalled("the scheduler's extender")
		delete(settings, "extenders")
	}
}

func objectsIn(settings object, key string) (out []object) {
	list, _ := settings[key].([]any)
	for _, item := range list {
		if o, is := item.(object); is {
			out = append(out, o)
		}
	}
	return out
}

// startStandIns starts what a sealed region runs beside an API server, until the context ends.
func (a *apiserver) startStandIns(ctx context.Context) error {
	n := a.node
	if !n.farm.opt.Sealed {
		return nil
	}
	admin, err := a.admin()
	if err == nil {
		n.spawn(func() { assume.Injector{Book: &n.farm.Assumed, Client: admin, Log: n.logOf("webhooks").add}.Run(ctx) })
		n.spawn(func() { n.seal().playRounds(ctx, admin) })
	}
	return err
}

// playRounds renews the Lease of bastide's own pod, which has no process here. restore and up wait for its first round.
func (s seal) playRounds(ctx context.Context, admin *kube.Client) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(5 * time.Second):
		}
		round := object{"spec": object{"renewTime": metav1.NowMicro()}}
		if _, err := admin.Leases("kube-system").Merge(ctx, "bastide-maintain", round); err == nil { // it may have none
			s.book.NotRun("the pod of maintain")
		}
	}
}

// withSealedPods covers the pods of a snapshot, which start with the real cluster's keys and receivers. bastide's own
// pod runs as little as any other, and the programs that the region plays know only the region's API.
func withSealedPods(opt Options) Options {
	programs := map[string]container.Program{}
	for image, play := range opt.Programs {
		programs[image] = func(ctx context.Context, p container.Process) error {
			delete(p.Env, "SCW_API_URL")
			return play(ctx, p)
		}
	}
	opt.Programs = programs
	opt.PodImages = nil
	return opt
}

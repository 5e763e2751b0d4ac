package reconcile

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway"
)

const (
	balancerID = balancerAnnotation + "id"

	// adoptedBalancer is the annotation that names the load balancer which bastide has given to a Service.
	adoptedBalancer = "bastide/adopted-load-balancer"
	// adopter is the manager of both annotations. It differs from that of the add-ons, whose manifests lack them.
	adopter = "bastide-restore"
)

// service is a Service as the cloud controller reads it.
type service struct{ *core.Service }

func (s service) name() string   { return s.Namespace + "/" + s.Name }
func (s service) handle() string { return strings.ToLower(s.Annotations[balancerID]) }

func (s service) list(annotation string) []string {
	return strings.FieldsFunc(s.Annotations[balancerAnnotation+annotation], func(r rune) bool {
		return r == ',' || r == ' '
	})
}

func (s service) flag(annotation string) bool {
	on, _ := strconv.ParseBool(s.Annotations[balancerAnnotation+annotation])
	return on
}

// isManaged says whether the cloud controller creates a load balancer for the Service.
func (s service) isManaged() bool {
	wantsOne := s.Spec.Type == core.ServiceTypeLoadBalancer && s.Spec.LoadBalancerClass == nil
	return wantsOne && s.DeletionTimestamp == nil && !s.flag("externally-managed")
}

func (s service) reservesPublic() bool {
	return len(s.list("ip-ids")) > 0 || s.Spec.LoadBalancerIP != ""
}
func (s service) reserves() bool { return s.reservesPublic() || len(s.list("private-ip-ids")) > 0 }

// fits says whether the load balancer is the estate's, and the cloud controller would not replace it for this Service.
func (s service) fits(b scaleway.Balancer) bool {
	if !b.Own || s.flag("private") != (len(b.Public) == 0) {
		return false
	}
	return !s.reservesPublic() || b.HasExactly(s.list("ip-ids"), s.Spec.LoadBalancerIP)
}

// isAt says whether the load balancer fits, and has the address that the Service reserves.
func (s service) isAt(b scaleway.Balancer) bool {
	return s.fits(b) && (s.reservesPublic() || b.HasPrivate(s.list("private-ip-ids")))
}

// isTaken says whether the load balancer belongs to another Service.
func (s service) isTaken(b scaleway.Balancer, all []service) bool {
	return slices.ContainsFunc(all, func(other service) bool {
		return other.UID != s.UID && (other.names(b) || other.isNamesake(b))
	})
}

func (s service) names(b scaleway.Balancer) bool      { return path.Base(s.handle()) == b.ID }
func (s service) isNamesake(b scaleway.Balancer) bool { return b.ServiceUID() == string(s.UID) }

func (s service) waits() bool { return len(s.Status.LoadBalancer.Ingress) == 0 }

func (s service) wasAdopted() bool {
	return s.handle() != "" && s.Annotations[adoptedBalancer] == s.handle()
}

// state returns all that decides which load balancer the Service adopts.
func (s service) state() string {
	return fmt.Sprint(s.UID, s.handle(), s.list("ip-ids"), s.list("private-ip-ids"), s.Spec.LoadBalancerIP)
}

// correctBalancer gives a load balancer to a Service in the etcd snapshot that names none, or one that is gone. That is
// the one which is named after it, as after destroy, or else the one with its private address. That cannot wait until
// the cluster runs: unless the Service reserves a public address, the cloud controller would create a second load
// balancer at once.
func correctBalancer(s service, all []service, balancers func() []scaleway.Balancer) {
	onlyPrivate := s.reserves() && !s.reservesPublic()
	if !s.isManaged() || (s.handle() == "" && !onlyPrivate) || slices.ContainsFunc(balancers(), s.names) {
		return
	}

	for _, b := range balancers() {
		if s.isNamesake(b) && s.fits(b) {
			s.Annotations[balancerID] = b.Handle()
			return
		}
	}

	if b, found := s.adoptable(balancers(), all); found && onlyPrivate {
		s.Annotations[balancerID] = b.Handle()
		s.Annotations[adoptedBalancer] = b.Handle()
	}
}

// adoptBalancers gives each Service the load balancer that has its reserved address. The cloud controller would only
// try to create another one. That fails while a public address is in use; for a private one, see addressElsewhere.
// Scaleway is asked only when a Service is new or has changed.
func (r *Reconciler) adoptBalancers(ctx context.Context) (left []mismatch, _ error) {
	if !r.hasController {
		return nil, nil
	}

	api, err := r.connect()
	if err != nil {
		return nil, err
	}
	defer api.Close()

	services, err := api.List[core.Service](ctx)
	if err != nil {
		return nil, err
	}

	var managed, unchecked []service
	for i := range services {
		s := service{&services[i]}
		if !s.isManaged() {
			continue
		}

		managed = append(managed, s)
		if s.reserves() && !slices.Contains(r.checked, s.state()) {
			unchecked = append(unchecked, s)
		}

		if s.wasAdopted() && s.waits() {
			left = append(left, s.notTakenOver())
		}
	}

	if r.mayAdopt != nil {
		unchecked = slices.DeleteFunc(unchecked, func(s service) bool { return !r.mayAdopt(s) })
	}
	if len(unchecked) == 0 {
		return left, nil
	}

	balancers, err := r.cloud.Balancers(ctx)
	if err != nil {
		return left, err
	}

	for _, s := range unchecked {
		var open []mismatch
		if b, found := s.adoptable(balancers, managed); found {
			open = r.adopt(ctx, api, s, b)
		} else {
			open = s.addressElsewhere(balancers, managed)
		}
		if len(open) == 0 {
			r.checked = append(r.checked, s.state())
		}
		left = append(left, open...)
	}
	return left, nil
}

// adoptable returns the load balancer that has the Service's reserved address. There is none if it belongs to another
// Service, or if this one has another load balancer.
func (s service) adoptable(balancers []scaleway.Balancer, all []service) (_ scaleway.Balancer, found bool) {
	at := slices.IndexFunc(balancers, s.isAt)
	if at < 0 {
		return scaleway.Balancer{}, false
	}

	b := balancers[at]
	hasAnother := !s.names(b) && slices.ContainsFunc(balancers, s.names)
	return b, !hasAnother && !s.isTaken(b, all)
}

// addressElsewhere returns a mismatch if the Service has one load balancer, and its private address is at another. The
// cloud controller creates a load balancer before it finds that address in use, and then never attaches it. Only the
// user deletes one of the two.
func (s service) addressElsewhere(balancers []scaleway.Balancer, all []service) []mismatch {
	named := slices.IndexFunc(balancers, s.names)
	at := slices.IndexFunc(balancers, func(b scaleway.Balancer) bool {
		return !s.names(b) && b.HasPrivate(s.list("private-ip-ids"))
	})
	if named < 0 || at < 0 {
		return nil
	}

	second, b := balancers[named], balancers[at]
	text := fmt.Sprintf("the Service %s gets no traffic: it has the load balancer %s, but %s has its private address",
		s.name(), second.ID, b.ID)
	if !s.isAt(b) || s.isTaken(b, all) {
		return []mismatch{{warning: true, text: text,
			advice: advice.Run(advice.Command{"scw", "lb", "lb", "get", b.ID, "zone=" + b.Zone},
				"shows that load balancer; free the address, or give the Service another one")}}
	}

	return []mismatch{{lasting: true, text: text, advice: advice.Run(s.annotate(b),
		"gives it that load balancer; then delete "+second.ID+", which is still billed")}}
}

// annotate returns the command that gives the Service a load balancer.
func (s service) annotate(b scaleway.Balancer) advice.Command {
	return advice.Kubectl("annotate", "service", "--namespace", s.Namespace, s.Name, "--overwrite",
		balancerID+"="+b.Handle())
}

// adopt writes the ID of a load balancer into a Service, and names the load balancer after that Service. The cloud
// controller uses it under any name, but would not delete it with the Service, and the address would stay in use.
func (r *Reconciler) adopt(ctx context.Context, api *kube.Client, s service, b scaleway.Balancer) (left []mismatch) {
	name := r.prefix + string(s.UID)
	foundByName := s.handle() == "" && b.Name == name

	if !s.names(b) && !foundByName {
		change := metav1.PartialObjectMetadata{}
		change.ResourceVersion = s.ResourceVersion // a Service that has changed meanwhile is checked again
		change.Annotations = map[string]string{balancerID: b.Handle(), adoptedBalancer: b.Handle()}

		uri := kube.Services.In(s.Namespace).Named(s.Name)
		if err := api.PatchAs(ctx, adopter, uri, change); err != nil {
			return []mismatch{{lasting: true, advice: advice.Run(s.annotate(b), "gives it that load balancer"),
				text: fmt.Sprintf("the Service %s did not get the load balancer %s: %v", s.name(), b.ID, err)}}
		}

		r.noticeOnce(fmt.Sprintf("the Service %s gets the load balancer %s, which has its address", s.name(), b.ID))
		left = append(left, s.notTakenOver())
	}

	if s.isNamesake(b) {
		return left
	}
	if err := r.cloud.RenameBalancer(ctx, b, name); err != nil {
		left = append(left, mismatch{warning: true,
			text:   fmt.Sprintf("the load balancer %s will not be deleted with %s: %v", b.ID, s.name(), err),
			advice: advice.Say("rename it to " + name + " in the Scaleway console")})
	}
	return left
}

func (s service) notTakenOver() mismatch {
	describe := advice.Kubectl("describe", "service", "--namespace", s.Namespace, s.Name)
	return mismatch{warning: true, passing: true, advice: advice.Run(describe, "shows its events"),
		text: "the cloud controller has not yet updated the load balancer of " + s.name()}
}

package main

import (
	"context"

	networking "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/api/errors"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
)

type RouteSpec struct {
	Host    string `json:"host"`
	Service string `json:"service"`
	Port    int32  `json:"port"`
}
type RouteStatus struct {
	Host               string `json:"host,omitempty"`
	ObservedGeneration int64  `json:"observedGeneration,omitempty"`
}
type Route = Resource[RouteSpec, RouteStatus]

// route publishes a Service under a host name, with an Ingress.
func route(mgr ctrl.Manager) error {
	register[Route]("Route")
	c := mgr.GetClient()
	sync := func(ctx context.Context, r *Route) error {
		ingress := &networking.Ingress{ObjectMeta: named(r.Namespace, r.Name)}
		_, err := ensure(ctx, c, r, ingress, func() {
			rule := networking.IngressRule{Host: r.Spec.Host}
			rule.HTTP = &networking.HTTPIngressRuleValue{Paths: []networking.HTTPIngressPath{{
				PathType: new(networking.PathTypeImplementationSpecific),
				Backend: networking.IngressBackend{Service: &networking.IngressServiceBackend{
					Name: r.Spec.Service, Port: networking.ServiceBackendPort{Number: r.Spec.Port},
				}},
			}}}
			ingress.Spec.Rules = []networking.IngressRule{rule}
		})
		if err == nil {
			err = setStatus(ctx, c, r, RouteStatus{r.Spec.Host, r.Generation})
		}
		if bug && errors.IsConflict(err) {
			return nil // Someone changed the object, so another event is on its way.
		}
		return err
	}
	builder := ctrl.NewControllerManagedBy(mgr).Named("route").For(&Route{}).Owns(&networking.Ingress{})
	if bug {
		builder = builder.WithEventFilter(predicate.GenerationChangedPredicate{})
	}
	return builder.Complete(reconciler(mgr.GetAPIReader(), sync))
}

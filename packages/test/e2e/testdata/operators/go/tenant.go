package main

import (
	"context"

	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
)

type TenantSpec struct {
	Pods int64 `json:"pods"`
}
type TenantStatus struct {
	Namespace string `json:"namespace,omitempty"`
}
type Tenant = Resource[TenantSpec, TenantStatus]

// tenant gives each Tenant an isolated namespace with a quota.
func tenant(mgr ctrl.Manager) error {
	register[Tenant]("Tenant")
	c := mgr.GetClient()
	sync := func(ctx context.Context, t *Tenant) error {
		ns := &core.Namespace{ObjectMeta: named("", "tenant-"+t.Name)}
		result, err := ensure(ctx, c, t, ns, func() {})
		if err != nil {
			return err
		}
		// The policy never changes, so a new namespace is the only one that needs it.
		if !bug || result == controllerutil.OperationResultCreated {
			policy := &networking.NetworkPolicy{ObjectMeta: named(ns.Name, "deny-ingress")}
			if _, err := ensure(ctx, c, t, policy, func() {
				policy.Spec.PolicyTypes = []networking.PolicyType{networking.PolicyTypeIngress}
			}); err != nil {
				return err
			}
		}
		quota := &core.ResourceQuota{ObjectMeta: named(ns.Name, "tenant")}
		if _, err := ensure(ctx, c, t, quota, func() {
			quota.Spec.Hard = core.ResourceList{core.ResourcePods: *resource.NewQuantity(t.Spec.Pods, resource.DecimalSI)}
		}); err != nil {
			return err
		}
		return setStatus(ctx, c, t, TenantStatus{ns.Name})
	}
	return ctrl.NewControllerManagedBy(mgr).Named("tenant").For(&Tenant{}).
		Owns(&core.Namespace{}).Owns(&networking.NetworkPolicy{}).Owns(&core.ResourceQuota{}).
		Complete(reconciler(mgr.GetAPIReader(), sync))
}

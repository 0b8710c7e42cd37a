// A Tenant gives a team a service account and a quota.
package main

import (
	"context"
	"errors"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

type TenantSpec struct {
	Pods int64 `json:"pods"`
}

type TenantStatus struct {
	ObservedGeneration int64        `json:"observedGeneration,omitempty"`
	LastSyncTime       *metav1.Time `json:"lastSyncTime,omitempty"`
}

type Tenant = Resource[TenantSpec, TenantStatus]

type tenantReconciler struct {
	client.Client
	live client.Reader
}

func setupTenant(mgr ctrl.Manager) error {
	register[TenantSpec, TenantStatus](mgr, "Tenant")
	return ctrl.NewControllerManagedBy(mgr).For(&Tenant{}).Complete(&tenantReconciler{mgr.GetClient(), mgr.GetAPIReader()})
}

func (r *tenantReconciler) Reconcile(ctx context.Context, req ctrl.Request) (_ ctrl.Result, err error) {
	var tenant Tenant
	if err := r.live.Get(ctx, req.NamespacedName, &tenant); err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	if tenant.Status.ObservedGeneration == tenant.Generation {
		return ctrl.Result{}, nil
	}
	defer func() {
		if err != nil && !bug {
			return
		}
		now := metav1.Now()
		tenant.Status = TenantStatus{ObservedGeneration: tenant.Generation, LastSyncTime: &now}
		err = errors.Join(err, r.Status().Update(ctx, &tenant))
	}()

	meta := metav1.ObjectMeta{Name: tenant.Name, Namespace: tenant.Namespace}
	account := &corev1.ServiceAccount{TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "ServiceAccount"}, ObjectMeta: meta}
	quota := &corev1.ResourceQuota{TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "ResourceQuota"}, ObjectMeta: meta}
	quota.Spec.Hard = corev1.ResourceList{corev1.ResourcePods: *resource.NewQuantity(tenant.Spec.Pods, resource.DecimalSI)}
	for _, child := range []client.Object{account, quota} {
		if err := ctrl.SetControllerReference(&tenant, child, r.Scheme()); err != nil {
			return ctrl.Result{}, err
		}
		if err := r.Patch(ctx, child, client.Apply, client.FieldOwner("tenant-operator"), client.ForceOwnership); err != nil {
			return ctrl.Result{}, err
		}
	}
	return ctrl.Result{}, nil
}

// A Cache has a volume for snapshots. A finalizer deletes the volume unless spec.retain is set.
package main

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
)

const cacheFinalizer = "bench.example.com/snapshots"

type CacheSpec struct {
	Size   resource.Quantity `json:"size"`
	Retain bool              `json:"retain,omitempty"`
}

type Cache = Resource[CacheSpec, struct{}]

type cacheReconciler struct {
	client.Client
	caches client.Reader
}

func setupCache(mgr ctrl.Manager) error {
	register[CacheSpec, struct{}](mgr, "Cache")
	// The volume is deleted by name, so the decision needs the current Cache.
	caches := mgr.GetAPIReader()
	if bug {
		caches = mgr.GetClient()
	}
	return ctrl.NewControllerManagedBy(mgr).For(&Cache{}).Complete(&cacheReconciler{mgr.GetClient(), caches})
}

func (r *cacheReconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	var cache Cache
	if err := r.caches.Get(ctx, req.NamespacedName, &cache); err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	claim := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{
		Name: cache.Name + "-snapshots", Namespace: cache.Namespace, Labels: map[string]string{"cache": cache.Name},
	}}
	if !cache.DeletionTimestamp.IsZero() {
		if !controllerutil.RemoveFinalizer(&cache, cacheFinalizer) {
			return ctrl.Result{}, nil
		}
		if !cache.Spec.Retain {
			if err := r.Delete(ctx, claim); client.IgnoreNotFound(err) != nil {
				return ctrl.Result{}, err
			}
		}
		return ctrl.Result{}, client.IgnoreNotFound(r.Update(ctx, &cache))
	}
	if controllerutil.AddFinalizer(&cache, cacheFinalizer) {
		if err := r.Update(ctx, &cache); err != nil {
			return ctrl.Result{}, err
		}
	}
	claim.Spec = corev1.PersistentVolumeClaimSpec{
		AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
		Resources:   corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: cache.Spec.Size}},
	}
	if err := r.Create(ctx, claim); client.IgnoreAlreadyExists(err) != nil {
		return ctrl.Result{}, err
	}
	// Come back, in case the existing claim was the terminating one of an earlier Cache.
	return ctrl.Result{RequeueAfter: time.Minute}, nil
}

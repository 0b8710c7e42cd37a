package main

import (
	"context"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

const (
	apiVersion = "example.com/v1"
	finalizer  = "example.com/cleanup"
	ownerLabel = "example.com/owner"
)

type object = unstructured.Unstructured

type operator struct {
	client.Client               // reads from the API server
	primary       client.Reader // reads the reconciled resource
	mgr           ctrl.Manager
	predicates    []predicate.Predicate
}

// control calls sync for each change of a resource or of an object that it owns.
func (o *operator) control(kind string, sync func(context.Context, *object) error, owns ...client.Object) error {
	empty := &object{Object: map[string]any{"apiVersion": apiVersion, "kind": kind}}
	b := ctrl.NewControllerManagedBy(o.mgr).For(empty, builder.WithPredicates(o.predicates...))
	for _, owned := range owns {
		b = b.Owns(owned)
	}
	return b.Complete(reconcile.Func(func(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
		cr := empty.DeepCopy()
		if err := o.primary.Get(ctx, req.NamespacedName, cr); err != nil {
			return ctrl.Result{}, client.IgnoreNotFound(err)
		}
		return ctrl.Result{}, sync(ctx, cr)
	}))
}

// finalized guards sync with a finalizer, so that it also runs for a deletion.
func (o *operator) finalized(sync func(context.Context, *object) error) func(context.Context, *object) error {
	return func(ctx context.Context, cr *object) error {
		if !deleting(cr) && controllerutil.AddFinalizer(cr, finalizer) {
			return o.Update(ctx, cr)
		}
		if err := sync(ctx, cr); err != nil {
			return err
		}
		if deleting(cr) && controllerutil.RemoveFinalizer(cr, finalizer) {
			return client.IgnoreNotFound(o.Update(ctx, cr))
		}
		return nil
	}
}

// ensure reads obj, or creates it if it is missing.
func (o *operator) ensure(ctx context.Context, obj client.Object) error {
	err := o.Get(ctx, client.ObjectKeyFromObject(obj), obj)
	if apierrors.IsNotFound(err) {
		return o.Create(ctx, obj)
	}
	return err
}

func child(cr *object, name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{
		Name:            name,
		Namespace:       cr.GetNamespace(),
		Labels:          owned(cr),
		OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(cr, cr.GroupVersionKind())},
	}
}

func owned(cr *object) client.MatchingLabels { return client.MatchingLabels{ownerLabel: cr.GetName()} }

func deleting(obj client.Object) bool { return obj.GetDeletionTimestamp() != nil }

func spec[T any](cr *object, field string) T {
	raw, _, _ := unstructured.NestedFieldNoCopy(cr.Object, "spec", field)
	value, _ := raw.(T)
	return value
}

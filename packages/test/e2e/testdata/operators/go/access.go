package main

import (
	"context"
	"errors"
	"slices"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// access lets the group of a cluster-scoped Grant view some namespaces.
func access(o *operator) error {
	return o.control("Grant", o.finalized(func(ctx context.Context, cr *object) error {
		namespaces, _, _ := unstructured.NestedStringSlice(cr.Object, "spec", "namespaces")
		if deleting(cr) {
			namespaces = nil
		}
		for _, namespace := range namespaces {
			binding := &rbacv1.RoleBinding{
				Name: cr.GetName(), Namespace: namespace, Labels: owned(cr),
				RoleRef:  rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "view"},
				Subjects: []rbacv1.Subject{{Kind: "Group", Name: cr.GetName()}},
			}
			if err := o.ensure(ctx, binding); err != nil {
				return err
			}
		}
		var bindings rbacv1.RoleBindingList
		if err := o.List(ctx, &bindings, owned(cr)); err != nil {
			return err
		}
		var result error
		for _, binding := range bindings.Items {
			if slices.Contains(namespaces, binding.Namespace) {
				continue
			}
			err := client.IgnoreNotFound(o.Delete(ctx, &binding))
			if bug {
				result = err
			} else {
				result = errors.Join(result, err)
			}
		}
		return result
	}))
}

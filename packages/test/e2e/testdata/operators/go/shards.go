package main

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// shards keeps one claim for each shard of a Store.
func shards(o *operator) error {
	if bug {
		o.primary = o.mgr.GetCache()
	}
	return o.control("Store", func(ctx context.Context, cr *object) error {
		wanted := map[string]bool{}
		for i := range spec[int64](cr, "shards") {
			claim := &corev1.PersistentVolumeClaim{ObjectMeta: child(cr, fmt.Sprintf("%s-%d", cr.GetName(), i))}
			claim.Spec.AccessModes = []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce}
			claim.Spec.Resources.Requests = corev1.ResourceList{"storage": resource.MustParse("1Gi")}
			if err := o.ensure(ctx, claim); err != nil {
				return err
			}
			wanted[claim.Name] = true
		}
		var claims corev1.PersistentVolumeClaimList
		if err := o.List(ctx, &claims, client.InNamespace(cr.GetNamespace()), owned(cr)); err != nil {
			return err
		}
		for _, claim := range claims.Items {
			if !wanted[claim.Name] && !deleting(&claim) {
				if err := o.Delete(ctx, &claim); err != nil {
					return err
				}
			}
		}
		return nil
	}, &corev1.PersistentVolumeClaim{})
}

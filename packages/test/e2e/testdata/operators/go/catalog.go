package main

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// catalog lists each Backend in a shared ConfigMap.
func catalog(o *operator) error {
	return o.control("Backend", o.finalized(func(ctx context.Context, cr *object) error {
		key := client.ObjectKey{Namespace: cr.GetNamespace(), Name: "catalog"}
		var config corev1.ConfigMap
		edit := func() {
			if config.Data == nil {
				config.Data = map[string]string{}
			}
			config.Data[cr.GetName()] = spec[string](cr, "address")
			if deleting(cr) {
				delete(config.Data, cr.GetName())
			}
		}
		if err := o.Get(ctx, key, &config); err != nil {
			return err
		}
		edit()
		return retry.RetryOnConflict(retry.DefaultRetry, func() error {
			err := o.Update(ctx, &config)
			if apierrors.IsConflict(err) {
				if err := o.Get(ctx, key, &config); err != nil {
					return err
				}
				if !bug {
					edit()
				}
			}
			return err
		})
	}))
}

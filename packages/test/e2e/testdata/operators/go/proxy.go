package main

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// proxy runs a pod that reads its configuration only when it starts.
func proxy(o *operator) error {
	return o.control("Forwarder", func(ctx context.Context, cr *object) error {
		name, upstream := cr.GetName(), spec[string](cr, "upstream")
		config := &corev1.ConfigMap{ObjectMeta: child(cr, name), Data: map[string]string{"UPSTREAM": upstream}}
		if err := o.ensure(ctx, config); err != nil {
			return err
		}
		pod := &corev1.Pod{ObjectMeta: child(cr, name)}
		source := &corev1.ConfigMapEnvSource{Name: name}
		pod.Spec.Containers = []corev1.Container{{Name: "proxy", Image: "proxy:1", EnvFrom: []corev1.EnvFromSource{{ConfigMapRef: source}}}}
		if config.Data["UPSTREAM"] == upstream {
			return o.ensure(ctx, pod)
		}
		config.Data["UPSTREAM"] = upstream
		if bug {
			if err := o.Update(ctx, config); err != nil {
				return err
			}
			return client.IgnoreNotFound(o.Delete(ctx, pod))
		}
		if err := client.IgnoreNotFound(o.Delete(ctx, pod)); err != nil {
			return err
		}
		return o.Update(ctx, config)
	}, &corev1.ConfigMap{}, &corev1.Pod{})
}

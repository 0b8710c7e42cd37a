package main

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// tunnel gives each Tunnel a Service with a port of its own, in the order of their names.
func tunnel(o *operator) error {
	var reader client.Reader = o
	if bug {
		reader = o.mgr.GetClient()
	}
	return o.control("Tunnel", func(ctx context.Context, cr *object) error {
		namespace := client.InNamespace(cr.GetNamespace())
		tunnels := &unstructured.UnstructuredList{Object: map[string]any{"apiVersion": apiVersion, "kind": "TunnelList"}}
		if err := o.List(ctx, tunnels, namespace); err != nil {
			return err
		}
		var services corev1.ServiceList
		if err := reader.List(ctx, &services, namespace, client.HasLabels{ownerLabel}); err != nil {
			return err
		}
		next := int32(7000)
		for _, service := range services.Items {
			next = max(next, service.Spec.Ports[0].Port+1)
		}
		for _, t := range tunnels.Items {
			if t.Object["status"] != nil {
				continue
			}
			service := &corev1.Service{ObjectMeta: child(&t, t.GetName())}
			service.Spec.Selector = map[string]string{"app": spec[string](&t, "gateway")}
			service.Spec.Ports = []corev1.ServicePort{{Port: next}}
			if err := o.ensure(ctx, service); err != nil {
				return err
			}
			port := service.Spec.Ports[0].Port
			next = max(next, port+1)
			t.Object["status"] = map[string]any{"port": int64(port)}
			if err := o.Status().Update(ctx, &t); err != nil {
				return err
			}
		}
		return nil
	}, &corev1.Service{})
}

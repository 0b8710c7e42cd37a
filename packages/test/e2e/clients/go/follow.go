package main

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"
)

// follow prints what an informer with this token reports about Secrets, until the process is killed.
func follow(config *rest.Config, token string) {
	config = rest.AnonymousClientConfig(config)
	config.BearerToken = token
	factory := informers.NewSharedInformerFactoryWithOptions(kubernetes.NewForConfigOrDie(config), 0, informers.WithNamespace(namespace))
	informer := factory.Core().V1().Secrets().Informer()
	_, err := informer.AddEventHandler(cache.ResourceEventHandlerFuncs{
		AddFunc: func(object any) { fmt.Println("ADDED", object.(*corev1.Secret).Name) },
		DeleteFunc: func(object any) {
			if missed, ok := object.(cache.DeletedFinalStateUnknown); ok {
				fmt.Println("MISSING", missed.Obj.(metav1.Object).GetName())
			} else {
				fmt.Println("DELETED", object.(*corev1.Secret).Name)
			}
		},
	})
	must(err)
	informer.Run(nil)
}

// A Broker is a message broker with a generated administrator password.
package main

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

type BrokerSpec struct {
	Image    string `json:"image"`
	Replicas int32  `json:"replicas"`
}

type Broker = Resource[BrokerSpec, struct{}]

type brokerReconciler struct {
	client.Client
	live client.Reader
}

func setupBroker(mgr ctrl.Manager) error {
	register[BrokerSpec, struct{}](mgr, "Broker")
	return ctrl.NewControllerManagedBy(mgr).For(&Broker{}).Owns(&appsv1.Deployment{}).
		Complete(&brokerReconciler{mgr.GetClient(), mgr.GetAPIReader()})
}

func (r *brokerReconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	var broker Broker
	if err := r.Get(ctx, req.NamespacedName, &broker); err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	deploy := &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{Name: req.Name, Namespace: req.Namespace}}
	_, err := ctrl.CreateOrUpdate(ctx, r.Client, deploy, func() error {
		if deploy.ResourceVersion == "" {
			password, err := r.ensurePassword(ctx, &broker)
			if err != nil {
				return err
			}
			labels := map[string]string{"broker": broker.Name}
			deploy.Spec.Selector = &metav1.LabelSelector{MatchLabels: labels}
			deploy.Spec.Template.Labels = labels
			deploy.Spec.Template.Annotations = map[string]string{"checksum/auth": fmt.Sprintf("%x", sha256.Sum256(password))}
			auth := &corev1.SecretEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: broker.Name + "-auth"}}
			deploy.Spec.Template.Spec.Containers = []corev1.Container{{Name: "broker", EnvFrom: []corev1.EnvFromSource{{SecretRef: auth}}}}
		}
		deploy.Spec.Replicas = &broker.Spec.Replicas
		deploy.Spec.Template.Spec.Containers[0].Image = broker.Spec.Image
		return ctrl.SetControllerReference(&broker, deploy, r.Scheme())
	})
	if err != nil {
		return ctrl.Result{}, err
	}
	return ctrl.Result{RequeueAfter: 5 * time.Minute}, nil
}

func (r *brokerReconciler) ensurePassword(ctx context.Context, broker *Broker) ([]byte, error) {
	password := []byte(rand.Text())
	secret := &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Name: broker.Name + "-auth", Namespace: broker.Namespace},
		Data:       map[string][]byte{"PASSWORD": password},
	}
	if err := ctrl.SetControllerReference(broker, secret, r.Scheme()); err != nil {
		return nil, err
	}
	err := r.Create(ctx, secret)
	if !apierrors.IsAlreadyExists(err) {
		return password, err
	}
	if bug {
		return password, nil
	}
	var stored corev1.Secret
	err = r.live.Get(ctx, client.ObjectKeyFromObject(secret), &stored)
	return stored.Data["PASSWORD"], err
}

package main

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// signer generates a key for each SigningKey, and publishes its fingerprint.
func signer(o *operator) error {
	return o.control("SigningKey", func(ctx context.Context, cr *object) error {
		if cr.Object["status"] != nil {
			return nil
		}
		secret := &corev1.Secret{}
		err := o.Get(ctx, client.ObjectKeyFromObject(cr), secret)
		if apierrors.IsNotFound(err) {
			secret = &corev1.Secret{
				APIVersion: "v1", Kind: "Secret",
				ObjectMeta: child(cr, cr.GetName()),
				Data:       map[string][]byte{spec[string](cr, "file"): []byte(rand.Text())},
			}
			if bug {
				err = o.Patch(ctx, secret, client.Apply, client.FieldOwner("signer"), client.ForceOwnership)
			} else {
				err = o.Create(ctx, secret)
			}
		}
		if err != nil {
			return err
		}
		sum := sha256.Sum256(secret.Data[spec[string](cr, "file")])
		cr.Object["status"] = map[string]any{"fingerprint": fmt.Sprintf("sha256:%x", sum)}
		return o.Status().Update(ctx, cr)
	})
}

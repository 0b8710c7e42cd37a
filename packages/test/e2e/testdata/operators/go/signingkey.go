package main

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"fmt"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/errors"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

type SigningKeySpec struct {
	Issuer string `json:"issuer"`
}
type SigningKeyStatus struct {
	Fingerprint string `json:"fingerprint,omitempty"`
}
type SigningKey = Resource[SigningKeySpec, SigningKeyStatus]

// signingKey generates a key pair and publishes its public half. It uses leader election, and does not cache Secrets or ConfigMaps.
func signingKey(mgr ctrl.Manager) error {
	register[SigningKey]("SigningKey")
	c := mgr.GetClient()
	generate := func(ctx context.Context, k *SigningKey, secret *core.Secret) error {
		public, private, err := ed25519.GenerateKey(rand.Reader)
		if err != nil {
			return err
		}
		secret.APIVersion, secret.Kind = "v1", "Secret"
		secret.Data = map[string][]byte{"public": fmt.Appendf(nil, "%x", public), "private": fmt.Appendf(nil, "%x", private.Seed())}
		if err := ctrl.SetControllerReference(k, secret, c.Scheme()); err != nil {
			return err
		}
		if bug { // Only the leader writes, and it has just seen that there is no key.
			return c.Patch(ctx, secret, client.Apply, client.FieldOwner("signingkey"), client.ForceOwnership)
		}
		return c.Create(ctx, secret)
	}
	sync := func(ctx context.Context, k *SigningKey) error {
		secret := &core.Secret{ObjectMeta: named(k.Namespace, k.Name)}
		err := c.Get(ctx, client.ObjectKeyFromObject(secret), secret)
		if errors.IsNotFound(err) {
			err = generate(ctx, k, secret)
		}
		if err != nil {
			return err
		}
		published := &core.ConfigMap{ObjectMeta: named(k.Namespace, k.Name+"-public")}
		if _, err := ensure(ctx, c, k, published, func() {
			published.Data = map[string]string{"issuer": k.Spec.Issuer, "key": string(secret.Data["public"])}
		}); err != nil {
			return err
		}
		return setStatus(ctx, c, k, SigningKeyStatus{fmt.Sprintf("%x", sha256.Sum256(secret.Data["public"]))})
	}
	return ctrl.NewControllerManagedBy(mgr).Named("signingkey").For(&SigningKey{}).
		Complete(reconciler(mgr.GetAPIReader(), sync))
}

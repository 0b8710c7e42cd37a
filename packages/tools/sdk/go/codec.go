package sdk

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"

	"google.golang.org/protobuf/proto"
	metav1 "lenj.dev/api/k8s/meta/v1"
	apiv1 "lenj.dev/api/v1"
)

// Message is the generated message of a built-in kind, such as *corev1.Pod.
type Message interface {
	proto.Message
	GetMetadata() *metav1.ObjectMeta
}

type identity struct{ Namespace, Name, UID, ResourceVersion string }

type header struct {
	APIVersion, Kind string
	Metadata         identity
}

// An object with its identity, for which a custom type need not have fields.
type item[T any] struct {
	identity
	object *T
}

func identityOf(message Message) identity {
	m := message.GetMetadata()
	return identity{m.GetNamespace(), m.GetName(), m.GetUid(), m.GetResourceVersion()}
}

func contentType[T any]() apiv1.ContentType {
	if _, ok := any((*T)(nil)).(Message); ok {
		return apiv1.ContentType_CONTENT_TYPE_MESSAGE
	}
	return apiv1.ContentType_CONTENT_TYPE_JSON
}

func unmarshal[T any](data []byte) (item[T], error) {
	object := new(T)
	if message, ok := any(object).(Message); ok {
		err := proto.Unmarshal(data, message)
		return item[T]{identityOf(message), object}, err
	}
	var h header
	err := cmp.Or(json.Unmarshal(data, &h), json.Unmarshal(data, object))
	return item[T]{h.Metadata, object}, err
}

func result[T any](response *apiv1.Object, err error) (*T, error) {
	if err != nil {
		return nil, err
	}
	decoded, err := unmarshal[T](response.Data)
	return decoded.object, err
}

// toJSON lets the server read YAML, so that it means the same as to kubectl.
func (c *Client) toJSON(ctx context.Context, manifest any) ([]byte, error) {
	switch m := manifest.(type) {
	case proto.Message:
		return nil, fmt.Errorf("need a manifest, not a %T: a message cannot say which fields are set", m)
	case string:
		return c.toJSON(ctx, []byte(m))
	case []byte:
		if json.Valid(m) {
			return m, nil
		}
		decoded, err := c.schema.Decode(ctx, &apiv1.DecodeRequest{Manifests: m})
		if err != nil {
			return nil, err
		}
		if len(decoded.Objects) != 1 {
			return nil, fmt.Errorf("the manifest has %d objects instead of one: use Client.Apply for several", len(decoded.Objects))
		}
		return decoded.Objects[0].Json, nil
	}
	return json.Marshal(manifest)
}

// manifestJSON fills in a missing apiVersion and kind.
func (r Resource[T]) manifestJSON(ctx context.Context, manifest any) ([]byte, identity, error) {
	data, err := r.client.toJSON(ctx, manifest)
	if err != nil {
		return nil, identity{}, err
	}
	var h header
	fields := map[string]json.RawMessage{"apiVersion": fmt.Appendf(nil, "%q", r.apiVersion), "kind": fmt.Appendf(nil, "%q", r.kind)}
	if err := cmp.Or(json.Unmarshal(data, &h), json.Unmarshal(data, &fields)); err != nil {
		return nil, identity{}, fmt.Errorf("invalid manifest: %w", err)
	}
	if cmp.Or(h.Kind, r.kind) != r.kind {
		return nil, identity{}, fmt.Errorf("the manifest is a %s, not a %s", h.Kind, r.kind)
	}
	data, err = json.Marshal(fields)
	return data, h.Metadata, err
}

func (r Resource[T]) encode(ctx context.Context, manifest any) (*apiv1.Object, identity, error) {
	_, isOwnKind := manifest.(*T)
	if message, ok := manifest.(Message); ok && isOwnKind {
		data, err := proto.Marshal(message)
		return &apiv1.Object{ContentType: contentType[T](), Data: data}, identityOf(message), err
	}
	data, id, err := r.manifestJSON(ctx, manifest)
	return &apiv1.Object{Data: data}, id, err
}

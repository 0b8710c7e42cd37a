# A subset of the Gateway API's CRDs: GatewayClasses, Gateways, HTTPRoutes, GRPCRoutes and ReferenceGrants.
# Upstream's CRDs work too. The lab's ingress proxy creates the GatewayClass `lenj`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: gatewayclasses.gateway.networking.k8s.io
  annotations: { api-approved.kubernetes.io: "unapproved, a part of upstream's" }
spec:
  group: gateway.networking.k8s.io
  scope: Cluster
  names: { kind: GatewayClass, plural: gatewayclasses, singular: gatewayclass, shortNames: [gc], categories: [gateway-api] }
  versions:
    - &v1
      name: v1
      served: true
      storage: true
      subresources: { status: {} }
      additionalPrinterColumns:
        - { name: Controller, type: string, jsonPath: .spec.controllerName }
        - { name: Accepted, type: string, jsonPath: '.status.conditions[?(@.type=="Accepted")].status' }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              required: [controllerName]
              properties:
                controllerName:
                  type: string
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*\/[A-Za-z0-9\/\-._~%!$&'()*+,;=:]+$
                  x-kubernetes-validations: [{ rule: self == oldSelf, message: Value is immutable }]
                description: { type: string, maxLength: 64 }
                parametersRef:
                  type: object
                  required: [group, kind, name]
                  properties: { group: { type: string }, kind: { type: string }, name: { type: string }, namespace: { type: string } }
            status:
              type: object
              properties:
                supportedFeatures: { type: array, items: { type: object, required: [name], properties: { name: { type: string } } } }
                conditions:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status, reason, message, lastTransitionTime]
                    properties:
                      type: { type: string }
                      status: { type: string, enum: ["True", "False", Unknown] }
                      reason: { type: string }
                      message: { type: string }
                      lastTransitionTime: { type: string, format: date-time }
                      observedGeneration: { type: integer, format: int64 }
    - { <<: *v1, name: v1beta1, storage: false }
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: gateways.gateway.networking.k8s.io
  annotations: { api-approved.kubernetes.io: "unapproved, a part of upstream's" }
spec:
  group: gateway.networking.k8s.io
  scope: Namespaced
  names: { kind: Gateway, plural: gateways, singular: gateway, shortNames: [gtw], categories: [gateway-api] }
  versions:
    - &v1
      name: v1
      served: true
      storage: true
      subresources: { status: {} }
      additionalPrinterColumns:
        - { name: Class, type: string, jsonPath: .spec.gatewayClassName }
        - { name: Address, type: string, jsonPath: ".status.addresses[*].value" }
        - { name: Programmed, type: string, jsonPath: '.status.conditions[?(@.type=="Programmed")].status' }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              required: [gatewayClassName, listeners]
              properties:
                gatewayClassName: { type: string, minLength: 1, maxLength: 253 }
                addresses:
                  type: array
                  maxItems: 16
                  items: { type: object, properties: { type: { type: string, default: IPAddress }, value: { type: string } } }
                infrastructure:
                  type: object
                  properties:
                    parametersRef:
                      type: object
                      required: [group, kind, name]
                      properties: { group: { type: string }, kind: { type: string }, name: { type: string } }
                listeners:
                  type: array
                  minItems: 1
                  maxItems: 64
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name, port, protocol]
                    properties:
                      name: { type: string, minLength: 1, maxLength: 253 }
                      hostname: { type: string, pattern: '^(\*\.)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$' }
                      port: { type: integer, format: int32, minimum: 1, maximum: 65535 }
                      protocol: { type: string, minLength: 1, maxLength: 255 }
                      tls:
                        type: object
                        properties:
                          mode: { type: string, enum: [Terminate, Passthrough], default: Terminate }
                          options: { type: object, additionalProperties: { type: string } }
                          certificateRefs:
                            type: array
                            maxItems: 64
                            items:
                              type: object
                              required: [name]
                              properties:
                                group: { type: string, default: "" }
                                kind: { type: string, default: Secret }
                                name: { type: string, minLength: 1 }
                                namespace: { type: string }
                      allowedRoutes:
                        type: object
                        default: { namespaces: { from: Same } }
                        properties:
                          kinds:
                            type: array
                            maxItems: 8
                            items:
                              type: object
                              required: [kind]
                              properties: { group: { type: string, default: gateway.networking.k8s.io }, kind: { type: string } }
                          namespaces:
                            type: object
                            default: { from: Same }
                            properties:
                              from: { type: string, enum: [All, Selector, Same, None], default: Same }
                              selector:
                                type: object
                                x-kubernetes-map-type: atomic
                                properties:
                                  matchLabels: { type: object, additionalProperties: { type: string } }
                                  matchExpressions:
                                    type: array
                                    items:
                                      type: object
                                      required: [key, operator]
                                      properties:
                                        key: { type: string }
                                        operator: { type: string }
                                        values: { type: array, items: { type: string } }
            status:
              type: object
              properties:
                addresses:
                  type: array
                  items: { type: object, required: [value], properties: { type: { type: string, default: IPAddress }, value: { type: string } } }
                conditions: &conditions
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status, reason, message, lastTransitionTime]
                    properties:
                      type: { type: string }
                      status: { type: string, enum: ["True", "False", Unknown] }
                      reason: { type: string }
                      message: { type: string }
                      lastTransitionTime: { type: string, format: date-time }
                      observedGeneration: { type: integer, format: int64 }
                listeners:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name, attachedRoutes, conditions]
                    properties:
                      name: { type: string }
                      attachedRoutes: { type: integer, format: int32 }
                      supportedKinds:
                        type: array
                        items: { type: object, required: [kind], properties: { group: { type: string }, kind: { type: string } } }
                      conditions: *conditions
    - { <<: *v1, name: v1beta1, storage: false }
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: httproutes.gateway.networking.k8s.io
  annotations: { api-approved.kubernetes.io: "unapproved, a part of upstream's" }
spec:
  group: gateway.networking.k8s.io
  scope: Namespaced
  names: { kind: HTTPRoute, plural: httproutes, singular: httproute, categories: [gateway-api] }
  versions:
    - &v1
      name: v1
      served: true
      storage: true
      subresources: { status: {} }
      additionalPrinterColumns:
        - { name: Hostnames, type: string, jsonPath: .spec.hostnames }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              properties:
                parentRefs:
                  type: array
                  maxItems: 32
                  items: &parent
                    type: object
                    required: [name]
                    properties:
                      group: { type: string, default: gateway.networking.k8s.io }
                      kind: { type: string, default: Gateway }
                      name: { type: string, minLength: 1 }
                      namespace: { type: string }
                      port: { type: integer, format: int32, minimum: 1, maximum: 65535 }
                      sectionName: { type: string }
                hostnames:
                  type: array
                  maxItems: 16
                  items: { type: string, pattern: '^(\*\.)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$' }
                rules:
                  type: array
                  maxItems: 16
                  default: [{ matches: [{ path: { type: PathPrefix, value: / } }] }]
                  items:
                    type: object
                    properties:
                      name: { type: string }
                      timeouts:
                        type: object
                        properties:
                          request: &duration { type: string, pattern: "^([0-9]{1,5}(h|m|s|ms)){1,4}$" }
                          backendRequest: *duration
                      matches:
                        type: array
                        maxItems: 64
                        default: [{ path: { type: PathPrefix, value: / } }]
                        items:
                          type: object
                          properties:
                            method: { type: string, enum: [GET, HEAD, POST, PUT, DELETE, CONNECT, OPTIONS, TRACE, PATCH] }
                            path:
                              type: object
                              default: { type: PathPrefix, value: / }
                              properties:
                                type: { type: string, enum: [Exact, PathPrefix, RegularExpression], default: PathPrefix }
                                value: { type: string, maxLength: 1024, default: / }
                              x-kubernetes-validations:
                                - rule: "self.type == 'RegularExpression' || self.value.startsWith('/')"
                                  message: value must be an absolute path and start with '/' when type one of ['Exact', 'PathPrefix']
                            headers: &values
                              type: array
                              maxItems: 16
                              x-kubernetes-list-type: map
                              x-kubernetes-list-map-keys: [name]
                              items:
                                type: object
                                required: [name, value]
                                properties:
                                  type: { type: string, enum: [Exact, RegularExpression], default: Exact }
                                  name: { type: string, minLength: 1, maxLength: 256 }
                                  value: { type: string, minLength: 1, maxLength: 4096 }
                            queryParams: *values
                      filters: &filters
                        type: array
                        maxItems: 16
                        items:
                          type: object
                          required: [type]
                          properties:
                            type: { type: string, enum: [RequestHeaderModifier, ResponseHeaderModifier, RequestRedirect, URLRewrite, CORS] }
                            requestHeaderModifier: &headers
                              type: object
                              properties:
                                set: &pairs
                                  type: array
                                  maxItems: 16
                                  x-kubernetes-list-type: map
                                  x-kubernetes-list-map-keys: [name]
                                  items:
                                    type: object
                                    required: [name, value]
                                    properties:
                                      name: { type: string, pattern: "^[A-Za-z0-9!#$%&'*+\\-.^_\\x60|~]+$" }
                                      value: { type: string, minLength: 1, maxLength: 4096 }
                                add: *pairs
                                remove: { type: array, maxItems: 16, x-kubernetes-list-type: set, items: { type: string } }
                            responseHeaderModifier: *headers
                            requestRedirect:
                              type: object
                              properties:
                                scheme: { type: string, enum: [http, https] }
                                hostname: &hostname { type: string, pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$' }
                                path: &path
                                  type: object
                                  required: [type]
                                  properties:
                                    type: { type: string, enum: [ReplaceFullPath, ReplacePrefixMatch] }
                                    replaceFullPath: { type: string, maxLength: 1024 }
                                    replacePrefixMatch: { type: string, maxLength: 1024 }
                                port: { type: integer, format: int32, minimum: 1, maximum: 65535 }
                                statusCode: { type: integer, enum: [301, 302, 303, 307, 308], default: 302 }
                            urlRewrite: { type: object, properties: { hostname: *hostname, path: *path } }
                            cors:
                              type: object
                              properties:
                                allowOrigins: &texts { type: array, maxItems: 64, items: { type: string, maxLength: 256 } }
                                allowMethods: *texts
                                allowHeaders: *texts
                                exposeHeaders: *texts
                                allowCredentials: { type: boolean }
                                maxAge: { type: integer, format: int32, minimum: 1, default: 5 }
                      backendRefs:
                        type: array
                        maxItems: 16
                        items:
                          type: object
                          required: [name]
                          properties:
                            group: { type: string, default: "" }
                            kind: { type: string, default: Service }
                            name: { type: string, minLength: 1 }
                            namespace: { type: string }
                            port: { type: integer, format: int32, minimum: 1, maximum: 65535 }
                            weight: { type: integer, format: int32, minimum: 0, maximum: 1000000, default: 1 }
                            filters: *filters
            status:
              type: object
              required: [parents]
              properties:
                parents:
                  type: array
                  items:
                    type: object
                    required: [parentRef, controllerName]
                    properties:
                      controllerName: { type: string }
                      parentRef: *parent
                      conditions:
                        type: array
                        x-kubernetes-list-type: map
                        x-kubernetes-list-map-keys: [type]
                        items:
                          type: object
                          required: [type, status, reason, message, lastTransitionTime]
                          properties:
                            type: { type: string }
                            status: { type: string, enum: ["True", "False", Unknown] }
                            reason: { type: string }
                            message: { type: string }
                            lastTransitionTime: { type: string, format: date-time }
                            observedGeneration: { type: integer, format: int64 }
    - { <<: *v1, name: v1beta1, storage: false }
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: grpcroutes.gateway.networking.k8s.io
  annotations: { api-approved.kubernetes.io: "unapproved, a part of upstream's" }
spec:
  group: gateway.networking.k8s.io
  scope: Namespaced
  names: { kind: GRPCRoute, plural: grpcroutes, singular: grpcroute, categories: [gateway-api] }
  versions:
    - name: v1
      served: true
      storage: true
      subresources: { status: {} }
      additionalPrinterColumns:
        - { name: Hostnames, type: string, jsonPath: .spec.hostnames }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              properties:
                parentRefs:
                  type: array
                  maxItems: 32
                  items: &parent
                    type: object
                    required: [name]
                    properties:
                      group: { type: string, default: gateway.networking.k8s.io }
                      kind: { type: string, default: Gateway }
                      name: { type: string, minLength: 1 }
                      namespace: { type: string }
                      port: { type: integer, format: int32, minimum: 1, maximum: 65535 }
                      sectionName: { type: string }
                hostnames:
                  type: array
                  maxItems: 16
                  items: { type: string, pattern: '^(\*\.)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$' }
                rules:
                  type: array
                  maxItems: 16
                  items:
                    type: object
                    properties:
                      name: { type: string }
                      matches:
                        type: array
                        maxItems: 64
                        items:
                          type: object
                          properties:
                            method:
                              type: object
                              properties:
                                type: { type: string, enum: [Exact, RegularExpression], default: Exact }
                                service: { type: string, maxLength: 1024 }
                                method: { type: string, maxLength: 1024 }
                            headers:
                              type: array
                              maxItems: 16
                              x-kubernetes-list-type: map
                              x-kubernetes-list-map-keys: [name]
                              items:
                                type: object
                                required: [name, value]
                                properties:
                                  type: { type: string, enum: [Exact, RegularExpression], default: Exact }
                                  name: { type: string, minLength: 1, maxLength: 256 }
                                  value: { type: string, minLength: 1, maxLength: 4096 }
                      filters: &filters
                        type: array
                        maxItems: 16
                        items:
                          type: object
                          required: [type]
                          properties:
                            type: { type: string, enum: [RequestHeaderModifier, ResponseHeaderModifier] }
                            requestHeaderModifier: &headers
                              type: object
                              properties:
                                set: &pairs
                                  type: array
                                  maxItems: 16
                                  x-kubernetes-list-type: map
                                  x-kubernetes-list-map-keys: [name]
                                  items:
                                    type: object
                                    required: [name, value]
                                    properties:
                                      name: { type: string, pattern: "^[A-Za-z0-9!#$%&'*+\\-.^_\\x60|~]+$" }
                                      value: { type: string, minLength: 1, maxLength: 4096 }
                                add: *pairs
                                remove: { type: array, maxItems: 16, x-kubernetes-list-type: set, items: { type: string } }
                            responseHeaderModifier: *headers
                      backendRefs:
                        type: array
                        maxItems: 16
                        items:
                          type: object
                          required: [name]
                          properties:
                            group: { type: string, default: "" }
                            kind: { type: string, default: Service }
                            name: { type: string, minLength: 1 }
                            namespace: { type: string }
                            port: { type: integer, format: int32, minimum: 1, maximum: 65535 }
                            weight: { type: integer, format: int32, minimum: 0, maximum: 1000000, default: 1 }
                            filters: *filters
            status:
              type: object
              required: [parents]
              properties:
                parents:
                  type: array
                  items:
                    type: object
                    required: [parentRef, controllerName]
                    properties:
                      controllerName: { type: string }
                      parentRef: *parent
                      conditions:
                        type: array
                        x-kubernetes-list-type: map
                        x-kubernetes-list-map-keys: [type]
                        items:
                          type: object
                          required: [type, status, reason, message, lastTransitionTime]
                          properties:
                            type: { type: string }
                            status: { type: string, enum: ["True", "False", Unknown] }
                            reason: { type: string }
                            message: { type: string }
                            lastTransitionTime: { type: string, format: date-time }
                            observedGeneration: { type: integer, format: int64 }
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: referencegrants.gateway.networking.k8s.io
  annotations: { api-approved.kubernetes.io: "unapproved, a part of upstream's" }
spec:
  group: gateway.networking.k8s.io
  scope: Namespaced
  names: { kind: ReferenceGrant, plural: referencegrants, singular: referencegrant, shortNames: [refgrant], categories: [gateway-api] }
  versions:
    - &v1beta1
      name: v1beta1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              required: [from, to]
              properties:
                from:
                  type: array
                  minItems: 1
                  items:
                    type: object
                    required: [group, kind, namespace]
                    properties: { group: { type: string }, kind: { type: string }, namespace: { type: string } }
                to:
                  type: array
                  minItems: 1
                  items:
                    type: object
                    required: [group, kind]
                    properties: { group: { type: string }, kind: { type: string }, name: { type: string } }
    - { <<: *v1beta1, name: v1, storage: false }

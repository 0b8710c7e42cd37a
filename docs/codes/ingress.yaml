title: Ingress
codes:
  ingress-closed:
    example: "The routes of this Ingress are closed (503), because the annotation nginx.ingress.kubernetes.io/auth-url is not supported by Lenj."
    meaning: >-
      The Ingress has an annotation of a known ingress controller that Lenj does not implement, or whose value it cannot use. Examples are `auth-url`,
      `limit-rps`, snippets and Traefik middlewares. Ignoring the annotation could expose a route that you meant to protect, so its routes respond with 503.
      Annotations that change no response, such as those for logs, are accepted.
    remedy: Correct or remove the annotation, or install the controller that implements it.

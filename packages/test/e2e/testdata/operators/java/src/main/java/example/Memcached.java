package example;

import io.fabric8.kubernetes.api.model.Namespaced;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.model.annotation.Group;
import io.fabric8.kubernetes.model.annotation.Plural;
import io.fabric8.kubernetes.model.annotation.Version;

@Group("example.com")
@Version("v1")
@Plural("memcacheds")
public class Memcached extends CustomResource<Memcached.Spec, Memcached.Status> implements Namespaced {
  public record Spec(int replicas, int megabytes) {}

  public record Status(String phase, long observedGeneration) {}
}

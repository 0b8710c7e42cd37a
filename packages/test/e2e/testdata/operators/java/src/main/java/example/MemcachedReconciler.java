package example;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ServiceBuilder;
import io.fabric8.kubernetes.api.model.apps.DeploymentBuilder;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import java.util.List;
import java.util.Map;

/** Runs a pool of memcached servers behind a headless Service. */
@ControllerConfiguration
public class MemcachedReconciler implements Reconciler<Memcached> {
  private static final boolean BUG = "1".equals(System.getenv("BUG"));

  @Override
  public UpdateControl<Memcached> reconcile(Memcached cached, Context<Memcached> context) {
    var client = context.getClient();
    var pool = client.resource(cached).get();
    if (pool == null || pool.isMarkedForDeletion()) return UpdateControl.noUpdate();

    long generation = pool.getMetadata().getGeneration();
    var status = pool.getStatus();
    boolean seen = status != null && status.observedGeneration() == generation;
    if (seen && (BUG || status.phase().equals("Applied"))) return UpdateControl.noUpdate();

    pool.setStatus(new Memcached.Status("Applying", generation));
    pool = client.resource(pool).updateStatus();
    for (var child : children(pool)) {
      child.getMetadata().setNamespace(pool.getMetadata().getNamespace());
      child.addOwnerReference(pool).setController(true);
      client.resource(child).fieldManager("memcached").forceConflicts().serverSideApply();
    }
    pool.setStatus(new Memcached.Status("Applied", generation));
    client.resource(pool).updateStatus();
    return UpdateControl.noUpdate();
  }

  private static List<HasMetadata> children(Memcached pool) {
    var name = pool.getMetadata().getName();
    var labels = Map.of("memcached", name);
    return List.of(
        new DeploymentBuilder().withNewMetadata().withName(name).endMetadata()
            .withNewSpec().withReplicas(pool.getSpec().replicas())
            .withNewSelector().withMatchLabels(labels).endSelector()
            .withNewTemplate().withNewMetadata().withLabels(labels).endMetadata()
            .withNewSpec().addNewContainer().withName("memcached").withImage("memcached:1.6")
            .withArgs("-m", String.valueOf(pool.getSpec().megabytes())).endContainer().endSpec()
            .endTemplate().endSpec().build(),
        new ServiceBuilder().withNewMetadata().withName(name).endMetadata()
            .withNewSpec().withClusterIP("None").withSelector(labels).addNewPort().withPort(11211).endPort().endSpec().build());
  }
}

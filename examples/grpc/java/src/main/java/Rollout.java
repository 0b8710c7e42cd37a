import dev.lenj.api.v1.GetRequest;
import dev.lenj.api.v1.ListRequest;
import dev.lenj.api.v1.ResourceRef;
import dev.lenj.api.v1.WatchEvent;
import dev.lenj.api.v1.WatchRequest;
import dev.lenj.apps.v1.DeploymentsGrpc;
import dev.lenj.core.v1.PodsGrpc;
import dev.lenj.k8s.apps.v1.Deployment;
import dev.lenj.k8s.core.v1.Pod;
import io.grpc.Channel;
import io.grpc.Grpc;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;

/** Lists the pods of a namespace, then follows a Deployment until it has rolled out: Rollout DEPLOYMENT [NAMESPACE] */
void main(String[] args) throws IOException {
  if (args.length == 0 || System.getenv("LENJ_GRPC") == null) {
    fail("usage: Rollout DEPLOYMENT [NAMESPACE]; where the server is: eval \"$(npx lenj env)\"");
  }
  var credentials = TlsChannelCredentials.newBuilder()
      .trustManager(file("LENJ_CACERT"))
      .keyManager(file("LENJ_CERT"), file("LENJ_KEY"))
      .build();
  var channel = Grpc.newChannelBuilder(System.getenv("LENJ_GRPC"), credentials).build();
  var namespace = ResourceRef.newBuilder().setNamespace(args.length > 1 ? args[1] : "default").build();
  try {
    listPods(channel, namespace);
    followRollout(channel, namespace, args[0]);
  } catch (StatusRuntimeException error) {
    fail(error.getStatus().getDescription());
  } finally {
    channel.shutdownNow();
  }
}

void listPods(Channel channel, ResourceRef namespace) {
  var chunks = PodsGrpc.newBlockingStub(channel).list(ListRequest.newBuilder().setRef(namespace).build());
  while (chunks.hasNext()) {
    for (Pod pod : chunks.next().getItemsList()) {
      System.out.printf("pod %s %s %s%n", pod.getMetadata().getName(), pod.getStatus().getPhase(), pod.getSpec().getNodeName());
    }
  }
}

void followRollout(Channel channel, ResourceRef namespace, String name) {
  var deployments = DeploymentsGrpc.newBlockingStub(channel);
  var deployment = deployments.get(GetRequest.newBuilder().setRef(namespace.toBuilder().setName(name)).build());
  var events = deployments.watch(WatchRequest.newBuilder()
      .setRef(namespace)
      .setFieldSelector("metadata.name=" + name)
      .setResourceVersion(deployment.getMetadata().getResourceVersion())
      .build());
  while (!hasRolledOut(deployment)) {
    if (!events.hasNext()) fail("the watch ended before " + name + " had rolled out");
    var event = events.next();
    if (event.getType() == WatchEvent.Type.ERROR) fail(event.getError().getMessage());
    if (event.getType() == WatchEvent.Type.DELETED) fail(name + " was deleted");
    deployment = event.getObject();
  }
  IO.println(name + " has rolled out");
}

boolean hasRolledOut(Deployment deployment) {
  var metadata = deployment.getMetadata();
  var status = deployment.getStatus();
  int wanted = deployment.getSpec().getReplicas();
  System.out.printf("%s: %d of %d updated, %d available%n", metadata.getName(), status.getUpdatedReplicas(), wanted, status.getAvailableReplicas());
  return status.getObservedGeneration() >= metadata.getGeneration()
      && status.getReplicas() == wanted && status.getUpdatedReplicas() == wanted && status.getAvailableReplicas() == wanted;
}

File file(String variable) {
  return new File(System.getenv(variable));
}

void fail(String message) {
  System.err.println("error: " + message);
  System.exit(1);
}

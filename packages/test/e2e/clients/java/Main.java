import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.informers.ResourceEventHandler;
import io.fabric8.kubernetes.client.utils.Serialization;

/** Does what clients/README.md lists with fabric8's client, and prints what it saw as JSON. */
String namespace;
String pod;

void main(String[] arguments) throws Exception {
  namespace = arguments[0];
  pod = arguments[1];
  try (KubernetesClient client = new KubernetesClientBuilder().build()) {
    Map<String, Object> report = new LinkedHashMap<>();
    ByteArrayOutputStream stdout = new ByteArrayOutputStream();
    ByteArrayOutputStream stderr = new ByteArrayOutputStream();
    report.put("code", run(client, stdout, stderr, "sh", "-c", "echo out; echo err >&2; exit 3"));
    report.put("stdout", stdout.toString(StandardCharsets.UTF_8));
    report.put("stderr", stderr.toString(StandardCharsets.UTF_8));
    stdout.reset();
    run(client, stdout, stderr, "sh", "-c", "i=0; while [ $i -lt 20000 ]; do echo line-$i; i=$((i+1)); done");
    report.put("lines", stdout.toString(StandardCharsets.UTF_8).chars().filter(character -> character == '\n').count());
    report.put("forwarded", getThroughForward(client));
    report.put("watched", watchConfigMap(client));
    IO.println(Serialization.jsonMapper().writeValueAsString(report));
  }
}

int run(KubernetesClient client, ByteArrayOutputStream stdout, ByteArrayOutputStream stderr, String... command)
    throws Exception {
  try (var session =
      client.pods().inNamespace(namespace).withName(pod).writingOutput(stdout).writingError(stderr).exec(command)) {
    return session.exitCode().get(60, TimeUnit.SECONDS);
  }
}

String getThroughForward(KubernetesClient client) throws Exception {
  try (var forward = client.pods().inNamespace(namespace).withName(pod).portForward(8080)) {
    var connection = (HttpURLConnection) URI.create("http://127.0.0.1:" + forward.getLocalPort() + "/").toURL().openConnection();
    connection.setReadTimeout(30_000);
    String body = new String(connection.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    return "HTTP/1.1 " + connection.getResponseCode() + "\r\n\r\n" + body;
  }
}

List<String> watchConfigMap(KubernetesClient client) throws Exception {
  String name = "java-watched";
  BlockingQueue<String> events = new LinkedBlockingQueue<>();
  var configMaps = client.configMaps().inNamespace(namespace);
  try (var informer =
      configMaps
          .withName(name)
          .inform(
              new ResourceEventHandler<ConfigMap>() {
                @Override
                public void onAdd(ConfigMap object) {
                  events.add("ADDED " + object.getData().get("n"));
                }

                @Override
                public void onUpdate(ConfigMap before, ConfigMap object) {
                  events.add("MODIFIED " + object.getData().get("n"));
                }

                @Override
                public void onDelete(ConfigMap object, boolean isFinalStateUnknown) {
                  events.add("DELETED " + object.getData().get("n"));
                }
              })) {
    List<String> seen = new ArrayList<>();
    ConfigMap object = new ConfigMapBuilder().withNewMetadata().withName(name).endMetadata().addToData("n", "1").build();
    configMaps.resource(object).create();
    seen.add(events.poll(60, TimeUnit.SECONDS));
    object.getData().put("n", "2");
    configMaps.resource(object).update();
    seen.add(events.poll(60, TimeUnit.SECONDS));
    configMaps.withName(name).delete();
    seen.add(events.poll(60, TimeUnit.SECONDS));
    return seen;
  }
}

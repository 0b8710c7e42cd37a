package example;

import io.javaoperatorsdk.operator.Operator;

/** Runs one operator: java -jar operators.jar NAME. */
public class Main {
  public static void main(String[] args) throws InterruptedException {
    if (args.length != 1 || !args[0].equals("memcached")) throw new IllegalArgumentException("usage: operators.jar memcached");
    var operator = new Operator();
    operator.register(new MemcachedReconciler());
    operator.start();
    Thread.currentThread().join();
  }
}

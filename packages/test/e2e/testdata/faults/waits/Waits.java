import java.util.concurrent.locks.LockSupport;

public class Waits {
  public static void main(String[] args) throws InterruptedException {
    while (true) {
      Thread.sleep(100);
      synchronized (args) {
        args.wait(100);
      }
      LockSupport.parkUntil(System.currentTimeMillis() + 100);
      System.out.println(System.currentTimeMillis() / 1000);
    }
  }
}

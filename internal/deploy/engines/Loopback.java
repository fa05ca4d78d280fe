import java.net.InetAddress;
import java.util.Arrays;

/**
 * Runs the main method of the class in the first argument. Servers that would listen on all interfaces listen on the loopback interface
 * instead. Beam's servers have no option for that, and they run code for anyone who can reach them.
 */
public class Loopback {
  public static void main(String[] args) throws Exception {
    var implField = InetAddress.class.getDeclaredField("impl");
    implField.setAccessible(true);
    var impl = implField.get(null);
    var wildcard = impl.getClass().getDeclaredField("anyLocalAddress");
    wildcard.setAccessible(true);
    wildcard.set(impl, InetAddress.getLoopbackAddress());

    // Beam's job server uploads the files in this property with each job. That takes 20 seconds, although the task managers have them.
    System.setProperty("java.class.path", System.getProperty("sfc.upload"));

    var loader = ClassLoader.getSystemClassLoader();
    Thread.currentThread().setContextClassLoader(loader);
    loader.loadClass(args[0]).getMethod("main", String[].class).invoke(null, (Object) Arrays.copyOfRange(args, 1, args.length));
  }
}

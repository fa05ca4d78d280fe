import java.util.Collection;
import org.apache.flink.contrib.streaming.state.EmbeddedRocksDBStateBackend;
import org.apache.flink.contrib.streaming.state.RocksDBOptionsFactory;
import org.apache.flink.statefun.flink.core.StatefulFunctionsJob;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;

/** Builds StateFun's job, with an option of RocksDB for which Flink 1.16 has no setting. */
public class SfcJob extends StreamExecutionEnvironment {
  public static void main(String[] args) throws Exception {
    StreamExecutionEnvironment env = getExecutionEnvironment();
    if (env.getStateBackend() instanceof EmbeddedRocksDBStateBackend) {
      ((EmbeddedRocksDBStateBackend) env.getStateBackend()).setRocksDBOptions(new SmallManifest());
    }
    initializeContextEnvironment(configuration -> env);
    StatefulFunctionsJob.main(args);
  }
}

/**
 * Each checkpoint copies RocksDB's whole manifest, and adds about a kilobyte to it. By default the manifest grows to 1 GiB, so with many
 * checkpoints a second, responses would become slower from minute to minute.
 */
class SmallManifest implements RocksDBOptionsFactory {
  private static final long serialVersionUID = 1;

  public DBOptions createDBOptions(DBOptions options, Collection<AutoCloseable> handles) {
    return options.setMaxManifestFileSize(128 << 10);
  }

  public ColumnFamilyOptions createColumnOptions(ColumnFamilyOptions options, Collection<AutoCloseable> handles) {
    return options;
  }
}

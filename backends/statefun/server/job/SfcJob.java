import java.util.Collection;
import org.apache.flink.api.common.JobExecutionResult;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.contrib.streaming.state.EmbeddedRocksDBStateBackend;
import org.apache.flink.contrib.streaming.state.RocksDBOptionsFactory;
import org.apache.flink.statefun.flink.core.StatefulFunctionsJob;
import org.apache.flink.streaming.api.datastream.DataStreamSource;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.source.SourceFunction;
import org.apache.flink.streaming.api.graph.StreamGraph;
import org.apache.flink.streaming.connectors.kafka.FlinkKafkaConsumer;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;

/**
 * Builds StateFun's job with two changes: a {@link RequestSource} reads the requests, and RocksDB
 * gets an option for which Flink 1.16 has no setting. StateFun builds its job in an instance of
 * this class, which passes the finished job to the cluster's environment.
 */
public class SfcJob extends StreamExecutionEnvironment {
  private final StreamExecutionEnvironment cluster;

  private SfcJob(StreamExecutionEnvironment cluster) {
    super((Configuration) cluster.getConfiguration(), SfcJob.class.getClassLoader());
    this.cluster = cluster;
  }

  public static void main(String[] args) throws Exception {
    StreamExecutionEnvironment env = new SfcJob(getExecutionEnvironment());
    if (env.getStateBackend() instanceof EmbeddedRocksDBStateBackend) {
      ((EmbeddedRocksDBStateBackend) env.getStateBackend()).setRocksDBOptions(new SmallManifest());
    }
    initializeContextEnvironment(configuration -> env);
    StatefulFunctionsJob.main(args);
  }

  @Override
  public <T> DataStreamSource<T> addSource(SourceFunction<T> source) {
    if (source instanceof FlinkKafkaConsumer) {
      return super.addSource(new RequestSource<>((FlinkKafkaConsumer<T>) source));
    }
    return super.addSource(source);
  }

  @Override
  public JobExecutionResult execute(StreamGraph job) throws Exception {
    return cluster.execute(job);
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

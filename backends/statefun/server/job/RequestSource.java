import java.lang.reflect.Field;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.metrics.MetricGroup;
import org.apache.flink.streaming.api.operators.StreamingRuntimeContext;
import org.apache.flink.streaming.connectors.kafka.FlinkKafkaConsumer;
import org.apache.flink.streaming.connectors.kafka.FlinkKafkaConsumerBase;
import org.apache.flink.streaming.connectors.kafka.KafkaDeserializationSchema;
import org.apache.flink.streaming.connectors.kafka.config.OffsetCommitMode;
import org.apache.flink.streaming.connectors.kafka.internals.AbstractFetcher;
import org.apache.flink.streaming.connectors.kafka.internals.KafkaFetcher;
import org.apache.flink.streaming.connectors.kafka.internals.KafkaTopicPartition;
import org.apache.flink.streaming.connectors.kafka.internals.KafkaTopicPartitionState;
import org.apache.flink.streaming.connectors.kafka.internals.KafkaTopicsDescriptor;
import org.apache.flink.util.SerializedValue;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * Reads the request topics as StateFun's source does, but passes no request on twice.
 *
 * <p>If the job's offset is beyond the end of a partition, Kafka's client reads the partition again
 * from its start. That happens after the brokers have lost their last records, and it can happen
 * when the client asks a broker that does not know yet that it is no longer the leader.
 *
 * <p>The offset alone does not identify a request that has run, because Kafka gives the offsets of
 * lost records to new ones. So a record is skipped if it is at or below the job's offset, and also
 * not newer than everything that the job can have read. For example, the job has read up to offset
 * 9, and the brokers come back with the offsets 0 to 4. The source skips these five records. The
 * next request gets the offset 5. It was written after this task started, so it runs.
 *
 * <p>A record beyond the job's offset is never skipped, so clocks matter only after such an event.
 * The source adds nothing to checkpoints, so jobs with and without it read each other's savepoints.
 */
class RequestSource<T> extends FlinkKafkaConsumer<T> {
  private static final long serialVersionUID = 1;

  /** The time at which this task started. The restored checkpoint includes no later record. */
  private transient long started;

  /** Takes the settings of StateFun's source, which has no getters for them. */
  RequestSource(FlinkKafkaConsumer<T> original) {
    super(
        RequestSource.<KafkaTopicsDescriptor>field(
                FlinkKafkaConsumerBase.class, "topicsDescriptor", original)
            .getFixedTopics(),
        RequestSource.<KafkaDeserializationSchema<T>>field(
            FlinkKafkaConsumerBase.class, "deserializer", original),
        RequestSource.<Properties>field(FlinkKafkaConsumer.class, "properties", original));
    setStartFromEarliest(); // This is the startupPosition of module.yaml.
  }

  @SuppressWarnings("unchecked")
  private static <V> V field(Class<?> owner, String name, Object source) {
    try {
      Field field = owner.getDeclaredField(name);
      field.setAccessible(true);
      return (V) field.get(source);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(
          "the cluster's Kafka connector has no field \"" + name + "\": use StateFun 3.3", e);
    }
  }

  @Override
  public void open(Configuration configuration) throws Exception {
    started = System.currentTimeMillis();
    super.open(configuration);
  }

  @Override
  protected AbstractFetcher<T, ?> createFetcher(
      SourceContext<T> output,
      Map<KafkaTopicPartition, Long> offsets,
      SerializedValue<WatermarkStrategy<T>> watermarks,
      StreamingRuntimeContext task,
      OffsetCommitMode commitMode,
      MetricGroup metrics,
      boolean useMetrics)
      throws Exception {
    adjustAutoCommitConfig(properties, commitMode);
    return new KafkaFetcher<T>(
        output,
        offsets,
        watermarks,
        task.getProcessingTimeService(),
        task.getExecutionConfig().getAutoWatermarkInterval(),
        task.getUserCodeClassLoader(),
        task.getTaskNameWithSubtasks(),
        deserializer,
        properties,
        pollTimeout,
        task.getMetricGroup(),
        metrics,
        useMetrics) {
      /** For each partition, a time that no record which the job has read is newer than. */
      private final Map<TopicPartition, Long> readUntil = new HashMap<>();

      private final Set<TopicPartition> reported = new HashSet<>();

      @Override
      protected void partitionConsumerRecordsHandler(
          List<ConsumerRecord<byte[], byte[]>> records,
          KafkaTopicPartitionState<T, TopicPartition> state)
          throws Exception {
        if (records.isEmpty()) {
          return;
        }
        TopicPartition partition = state.getKafkaPartitionHandle();
        long until = readUntil.getOrDefault(partition, started);

        // The records that follow a new record are new too, whatever their times are.
        int skipped = 0;
        while (skipped < records.size() && mayHaveRun(records.get(skipped), state, until)) {
          skipped++;
        }
        if (skipped > 0) {
          report(partition, state.getOffset());
        }

        List<ConsumerRecord<byte[], byte[]>> fresh = records.subList(skipped, records.size());
        for (ConsumerRecord<byte[], byte[]> record : fresh) {
          until = Math.max(until, record.timestamp());
        }
        readUntil.put(partition, until);
        super.partitionConsumerRecordsHandler(fresh, state);
      }

      private void report(TopicPartition partition, long offset) {
        boolean isFirst = reported.add(partition);
        if (isFirst) {
          RequestSource.LOG.warn(
              "the partition {} no longer reaches the job's offset {}, so Kafka may have lost"
                  + " requests; the job skips the earlier records",
              partition,
              offset);
        }
      }
    };
  }

  private static boolean mayHaveRun(
      ConsumerRecord<?, ?> record, KafkaTopicPartitionState<?, ?> state, long readUntil) {
    return record.offset() <= state.getOffset() && record.timestamp() <= readUntil;
  }
}

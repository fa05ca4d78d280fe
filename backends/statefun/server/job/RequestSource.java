import java.lang.reflect.Field;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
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
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndTimestamp;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;

/**
 * Reads the request topics as StateFun's source does, but passes no request on twice.
 *
 * <p>If the job's offset is beyond the end of a partition, Kafka's client reads the partition again
 * from its start. That happens after the brokers have lost their last records, and it can happen
 * when the client asks a broker that does not know yet that it is no longer the leader.
 *
 * <p>The offset alone does not identify a request that has run, because Kafka gives the offsets of
 * lost records to new ones. So the source also keeps, for each partition, the newest timestamp that
 * it has read. The invariant is that a request which has run is beyond neither the job's offset nor
 * this timestamp. The source skips each record that is beyond neither. For example, the job has
 * read up to offset 9, which was written at noon, and the brokers come back with the offsets 0 to
 * 4. The source skips these five records. The next request gets the offset 5, but is newer than
 * noon, so it runs. So do the first requests on a new Kafka cluster, after a savepoint is restored
 * there.
 *
 * <p>New requests may have filled the partition beyond the job's offset before the job starts, so
 * that Kafka's client notices nothing. The source therefore starts after the last record that is
 * beyond neither the offset nor the timestamp. If the example's partition has grown to offset 12 by
 * then, the source starts at offset 5. In an intact partition, that last record is the one at the
 * job's offset.
 *
 * <p>A checkpoint has each timestamp as the offset of a partition of a made-up topic. A job without
 * this class drops such offsets. If the timestamps had a union state of their own, such a job would
 * keep that state, and multiply it by the parallelism at each restart.
 */
class RequestSource<T> extends FlinkKafkaConsumer<T> {
  private static final long serialVersionUID = 1;

  /** Ends the name of a made-up topic. Kafka allows no "#" in the name of a real topic. */
  private static final String TIMESTAMPS = "#timestamps-v1";

  /** The newest timestamp that the job has read, for each partition of a real topic. */
  private transient Map<KafkaTopicPartition, Long> newest;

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

  /** Takes the timestamps out of the restored offsets, which cover the partitions of all tasks. */
  @Override
  public void open(Configuration configuration) throws Exception {
    newest = new HashMap<>();
    Map<KafkaTopicPartition, Long> restored =
        field(FlinkKafkaConsumerBase.class, "restoredState", this);
    if (restored != null) {
      for (KafkaTopicPartition entry : new ArrayList<>(restored.keySet())) {
        if (entry.getTopic().endsWith(TIMESTAMPS)) {
          String topic = entry.getTopic().replace(TIMESTAMPS, "");
          newest.put(new KafkaTopicPartition(topic, entry.getPartition()), restored.get(entry));
          restored.remove(entry);
        }
      }
    }
    super.open(configuration);

    // Until the fetcher exists, checkpoints store the offsets at which it will start.
    addTimestamps(field(FlinkKafkaConsumerBase.class, "subscribedPartitionsToStartOffsets", this));
  }

  /** Adds the made-up partitions for the partitions that offsets has. */
  private void addTimestamps(Map<KafkaTopicPartition, Long> offsets) {
    for (KafkaTopicPartition partition : new ArrayList<>(offsets.keySet())) {
      if (newest.containsKey(partition)) {
        String topic = partition.getTopic() + TIMESTAMPS;
        offsets.put(new KafkaTopicPartition(topic, partition.getPartition()), newest.get(partition));
      }
    }
  }

  /** Lowers each offset to that of the partition's last record that the job may have run. */
  private void rewind(Map<KafkaTopicPartition, Long> offsets) {
    Properties settings = new Properties();
    settings.putAll(properties);
    settings.setProperty(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, "false");
    try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(settings)) {
      for (Map.Entry<KafkaTopicPartition, Long> entry : offsets.entrySet()) {
        Long timestamp = newest.get(entry.getKey());
        if (timestamp == null) {
          continue; // The job has read nothing from the partition.
        }
        TopicPartition partition =
            new TopicPartition(entry.getKey().getTopic(), entry.getKey().getPartition());
        long offset = lastThatMayHaveRun(consumer, partition, entry.getValue(), timestamp);
        if (offset != entry.getValue()) {
          LOG.warn(
              "partition {} of the topic {} has new requests up to the job's offset {}, so Kafka"
                  + " may have lost requests; the job continues at offset {}",
              partition.partition(),
              partition.topic(),
              entry.getValue(),
              offset + 1);
          entry.setValue(offset);
        }
      }
    }
  }

  /**
   * Returns the offset of the last record that is beyond neither offset nor timestamp.
   *
   * <p>If the partition does not reach offset, the result is offset. The broker may only lag
   * behind, so its missing records prove nothing.
   */
  private static long lastThatMayHaveRun(
      KafkaConsumer<byte[], byte[]> consumer,
      TopicPartition partition,
      long offset,
      long timestamp) {
    // A new Kafka cluster may have fewer partitions, and the client would wait for a missing one.
    List<PartitionInfo> existing = consumer.partitionsFor(partition.topic());
    boolean exists = existing != null && partition.partition() < existing.size();
    long later = timestamp + 1;
    boolean canSearch = later >= 0; // Kafka finds no negative time, and the sum may overflow.
    if (!exists || !canSearch) {
      return offset;
    }
    OffsetAndTimestamp firstLater =
        consumer.offsetsForTimes(Collections.singletonMap(partition, later)).get(partition);
    if (firstLater == null || firstLater.offset() > offset) {
      return offset;
    }
    List<TopicPartition> only = Collections.singletonList(partition);
    if (consumer.endOffsets(only).get(partition) <= offset) {
      return offset;
    }

    // An intact partition can have a later timestamp too: in an aborted transaction, or in a record
    // that a job without this class has read. So only the records themselves can tell.
    long last = firstLater.offset() - 1;
    consumer.assign(only);
    consumer.seek(partition, firstLater.offset());
    while (consumer.position(partition) <= offset) {
      for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(100))) {
        if (record.offset() <= offset && record.timestamp() <= timestamp) {
          last = record.offset();
        }
      }
    }
    return last;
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
    Map<KafkaTopicPartition, Long> realOffsets = new HashMap<>(offsets);
    realOffsets.keySet().removeIf(partition -> partition.getTopic().endsWith(TIMESTAMPS));
    rewind(realOffsets);
    adjustAutoCommitConfig(properties, commitMode);
    return new KafkaFetcher<T>(
        output,
        realOffsets,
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
      private final Set<KafkaTopicPartition> reported = new HashSet<>();

      @Override
      protected void partitionConsumerRecordsHandler(
          List<ConsumerRecord<byte[], byte[]>> records,
          KafkaTopicPartitionState<T, TopicPartition> state)
          throws Exception {
        KafkaTopicPartition partition = state.getKafkaTopicPartition();
        for (ConsumerRecord<byte[], byte[]> record : records) {
          synchronized (checkpointLock) { // A checkpoint gets both the offset and the timestamp.
            long timestamp = newest.getOrDefault(partition, Long.MIN_VALUE);
            boolean mayHaveRun =
                record.offset() <= state.getOffset() && record.timestamp() <= timestamp;
            if (mayHaveRun) {
              report(partition, state.getOffset());
              continue;
            }
            newest.put(partition, Math.max(timestamp, record.timestamp()));
            super.partitionConsumerRecordsHandler(Collections.singletonList(record), state);
          }
        }
      }

      /** Flink calls this method while it holds the checkpoint lock. */
      @Override
      public HashMap<KafkaTopicPartition, Long> snapshotCurrentState() {
        HashMap<KafkaTopicPartition, Long> state = super.snapshotCurrentState();
        addTimestamps(state);
        return state;
      }

      private void report(KafkaTopicPartition partition, long offset) {
        boolean isFirst = reported.add(partition);
        if (isFirst) {
          RequestSource.LOG.warn(
              "partition {} of the topic {} no longer reaches the job's offset {}, so Kafka may"
                  + " have lost requests; the job skips the records that it may have run",
              partition.getPartition(),
              partition.getTopic(),
              offset);
        }
      }
    };
  }
}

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
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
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
 * <p>Kafka's client notices no loss if new requests have filled the partition up to the job's
 * offset before the job starts. So the source first looks for the job's last request at that
 * offset. Unless the source finds the request, it reads the partition from its start. That repeats
 * nothing in an intact partition either, because the source skips the records that have run.
 *
 * <p>The invariant has one exception: a request that ran in a job without this class, and whose
 * timestamp is later than all that this class has read since. If the source reads such a request
 * again, it repeats this request and those that follow it.
 *
 * <p>A checkpoint has each timestamp as the offset of a partition of a made-up topic. A job without
 * this class drops such offsets. If the timestamps had a union state of their own, such a job would
 * keep that state, and multiply it by the parallelism at each restart.
 */
class RequestSource<T> extends FlinkKafkaConsumer<T> {
  private static final long serialVersionUID = 1;

  /** Ends the name of a made-up topic. Kafka allows no "#" in the name of a real topic. */
  private static final String TIMESTAMPS = "#timestamps-v1";

  /** Limits the search for the last requests, which a partition without a leader would block. */
  private static final Duration SEARCH_TIME = Duration.ofSeconds(30);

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
        KafkaTopicPartition madeUp = new KafkaTopicPartition(topic, partition.getPartition());
        offsets.put(madeUp, newest.get(partition));
      }
    }
  }

  /**
   * Returns those of the job's offsets at which the job's last request was not found. It leaves out
   * the partitions without a timestamp, because the source could skip none of their records.
   */
  private Map<KafkaTopicPartition, Long> unconfirmed(Map<KafkaTopicPartition, Long> offsets) {
    Map<KafkaTopicPartition, Long> unconfirmed = new HashMap<>(offsets);
    unconfirmed.keySet().retainAll(newest.keySet());
    unconfirmed.values().removeIf(offset -> offset < 0); // Such an offset names no record.
    Map<TopicPartition, KafkaTopicPartition> pending = new HashMap<>();
    for (KafkaTopicPartition partition : unconfirmed.keySet()) {
      pending.put(new TopicPartition(partition.getTopic(), partition.getPartition()), partition);
    }

    Properties settings = new Properties();
    settings.putAll(properties);
    settings.setProperty(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, "false");
    settings.setProperty(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "none");
    settings.setProperty(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, "10");
    // An open transaction would hide the records behind it.
    settings.setProperty(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_uncommitted");
    try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(settings)) {
      consumer.assign(pending.keySet());
      pending.forEach((key, partition) -> consumer.seek(key, offsets.get(partition)));
      long began = System.nanoTime();
      while (!pending.isEmpty() && System.nanoTime() - began < SEARCH_TIME.toNanos()) {
        try {
          for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(100))) {
            KafkaTopicPartition partition =
                pending.remove(new TopicPartition(record.topic(), record.partition()));
            boolean isFirst = partition != null;
            if (isFirst && mayHaveRun(record, partition, offsets.get(partition))) {
              unconfirmed.remove(partition);
            }
          }
        } catch (OffsetOutOfRangeException e) {
          pending.keySet().removeAll(e.partitions());
        }
        // Kafka sends neither a record nor an error if the partition ends at the job's offset.
        pending.keySet().removeIf(key -> consumer.currentLag(key).orElse(1) <= 0);
        consumer.assign(pending.keySet()); // The remaining partitions keep their positions.
      }
    }
    return unconfirmed;
  }

  /** Reports whether a record is beyond neither the job's offset nor the job's timestamp. */
  private boolean mayHaveRun(
      ConsumerRecord<byte[], byte[]> record, KafkaTopicPartition partition, long offset) {
    long timestamp = newest.getOrDefault(partition, Long.MIN_VALUE);
    return record.offset() <= offset && record.timestamp() <= timestamp;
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

    // The fetcher reads these partitions from their start. Until a request of such a partition has
    // run, the job's offset is the one in this map, and not the fetcher's.
    Map<KafkaTopicPartition, Long> reread = unconfirmed(realOffsets);
    reread.keySet().forEach(partition -> realOffsets.put(partition, -1L));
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
            long offset = reread.getOrDefault(partition, state.getOffset());
            if (mayHaveRun(record, partition, offset)) {
              report(partition, offset);
              continue;
            }
            // This call throws for a record without a value. A checkpoint can still follow, and
            // must then have the job's offset and timestamp from before that record.
            super.partitionConsumerRecordsHandler(Collections.singletonList(record), state);
            reread.remove(partition);
            newest.merge(partition, record.timestamp(), Math::max);
          }
        }
      }

      /** Flink calls this method while it holds the checkpoint lock. */
      @Override
      public HashMap<KafkaTopicPartition, Long> snapshotCurrentState() {
        HashMap<KafkaTopicPartition, Long> state = super.snapshotCurrentState();
        state.putAll(reread);
        addTimestamps(state);
        return state;
      }

      private void report(KafkaTopicPartition partition, long offset) {
        boolean isFirst = reported.add(partition);
        if (isFirst) {
          RequestSource.LOG.warn(
              "the job reads partition {} of the topic {} again, because Kafka may have lost"
                  + " requests; up to offset {}, the job skips the records that it may have run",
              partition.getPartition(),
              partition.getTopic(),
              offset);
        }
      }
    };
  }
}

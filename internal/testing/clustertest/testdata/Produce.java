// This program writes the lines of its input to Kafka, with Kafka's own producer. Its argument has
// the brokers. A line is "commit", "abort", or four parts with tabs between them: a topic, the
// header "n", a key and a value. The program answers each commit and each abort with a line.

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

public class Produce {
  public static void main(String[] args) throws Exception {
    Map<String, Object> settings = Map.of(
        "bootstrap.servers", args[0], "transactional.id", "produce", "compression.type", "gzip", "metadata.max.age.ms", "500");
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      producer.initTransactions();
      producer.beginTransaction();
      var input = new BufferedReader(new InputStreamReader(System.in));
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        String[] parts = line.split("\t");
        if (parts.length > 1) {
          var record = new ProducerRecord<>(parts[0], parts[2], parts.length > 3 ? parts[3] : null);
          record.headers().add("n", parts[1].getBytes());
          producer.send(record);
          continue;
        }
        producer.flush();
        if (line.equals("commit")) {
          producer.commitTransaction();
        } else {
          producer.abortTransaction();
        }
        producer.beginTransaction();
        System.out.println("done");
      }
      producer.abortTransaction();
    }
  }
}

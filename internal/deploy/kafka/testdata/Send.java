// Send writes a record to the topic args[0] with each of the files of properties that follow.

import java.io.FileReader;
import java.util.Properties;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

public class Send {
    public static void main(String[] args) throws Exception {
        for (int i = 1; i < args.length; i++) {
            Properties properties = new Properties();
            properties.load(new FileReader(args[i]));
            System.setProperty("java.security.auth.login.config", args[i] + ".jaas");
            javax.security.auth.login.Configuration.setConfiguration(null);
            try (var producer = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer())) {
                producer.send(new ProducerRecord<>(args[0], "key", args[i])).get();
            }
        }
    }
}

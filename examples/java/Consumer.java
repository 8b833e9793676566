import static java.nio.charset.StandardCharsets.UTF_8;

import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Keeps the versions of each document of a clean topic in order. */
public class Consumer {
  public static void main(String[] args) throws SQLException {
    String name = System.getenv("CONSUMER");
    Map<String, Object> config = Map.of(
        "bootstrap.servers", System.getenv("BROKERS"),
        "group.id", name,
        "isolation.level", "read_committed",
        "enable.auto.commit", "false",
        "auto.offset.reset", "earliest");
    try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new ByteArrayDeserializer());
        var db = DriverManager.getConnection(System.getenv("JDBC_URL"));
        var mark = db.prepareStatement("insert into dedup_inbox (consumer, id) values (?, ?) on conflict do nothing");
        var effect = db.prepareStatement("call receive_invoice(?, ?, ?, ?)")) {
      db.setAutoCommit(false);
      mark.setString(1, name);
      effect.setString(1, name);
      consumer.subscribe(List.of(System.getenv("TOPIC")));
      while (true) {
        for (var record : consumer.poll(Duration.ofSeconds(1))) {
          String id = new String(record.headers().lastHeader("dedup-id").value(), UTF_8);
          mark.setString(2, id);
          if (mark.executeUpdate() == 1) {
            var first = record.headers().lastHeader("dedup-version-of");
            effect.setString(2, id);
            effect.setString(3, first == null ? null : new String(first.value(), UTF_8));
            effect.setBytes(4, record.value());
            effect.executeUpdate();
          }
          db.commit();
        }
        consumer.commitAsync(); // if this fails, the marks absorb the redelivery
      }
    }
  }
}

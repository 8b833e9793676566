import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.processor.api.ContextualProcessor;
import org.apache.kafka.streams.processor.api.ProcessorContext;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.Stores;

/**
 * Forwards the first record of each scope and key. Keys stay in RocksDB and never expire.
 *
 * <p>Arguments: input topics with commas between them, output topic, then Kafka Streams settings as name=value.
 */
public final class FirstOnly extends ContextualProcessor<String, byte[], String, byte[]> {
  private KeyValueStore<String, Long> keys;

  @Override
  public void init(ProcessorContext<String, byte[]> context) {
    super.init(context);
    keys = context.getStateStore(Peer.KEYS);
  }

  @Override
  public void process(Record<String, byte[]> record) {
    String key = record.key() + "/" + new String(Peer.messageKey(record), ISO_8859_1);
    if (keys.putIfAbsent(key, record.timestamp()) == null) {
      context().forward(record);
    }
  }

  public static void main(String[] args) {
    Properties settings = Peer.settings(args, 2);
    settings.put("default.key.serde", Serdes.StringSerde.class);
    settings.put("default.value.serde", Serdes.ByteArraySerde.class);
    var store = Stores.keyValueStoreBuilder(Stores.persistentKeyValueStore(Peer.KEYS), Serdes.String(), Serdes.Long());
    Topology topology = new Topology()
        .addSource("raw", args[0].split(","))
        .addProcessor("first", FirstOnly::new, "raw")
        .addStateStore(store, "first")
        .addSink("clean", args[1], "first");
    new KafkaStreams(topology, settings).start();
  }
}

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.Properties;
import org.apache.kafka.common.header.Header;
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
  private static final String KEYS = "keys";
  private static final int ENVELOPE_BYTES = 160;

  private KeyValueStore<String, Long> keys;

  @Override
  public void init(ProcessorContext<String, byte[]> context) {
    super.init(context);
    keys = context.getStateStore(KEYS);
  }

  @Override
  public void process(Record<String, byte[]> record) {
    if (keys.putIfAbsent(record.key() + "/" + messageKey(record), record.timestamp()) == null) {
      context().forward(record);
    }
  }

  /** Returns the dedup-key header, or else the sender, recipient and reference of UNB. */
  private static String messageKey(Record<String, byte[]> record) {
    Header explicit = record.headers().lastHeader("dedup-key");
    if (explicit != null) {
      return new String(explicit.value(), ISO_8859_1);
    }
    String envelope = new String(record.value(), 0, ENVELOPE_BYTES, ISO_8859_1);
    String[] unb = envelope.split("'")[1].split("\\+");
    return unb[2] + "/" + unb[3] + "/" + unb[5];
  }

  public static void main(String[] args) {
    Properties settings = new Properties();
    settings.put("default.key.serde", Serdes.StringSerde.class);
    settings.put("default.value.serde", Serdes.ByteArraySerde.class);
    for (int i = 2; i < args.length; i++) {
      String[] setting = args[i].split("=", 2);
      settings.put(setting[0], setting[1]);
    }
    var store = Stores.keyValueStoreBuilder(Stores.persistentKeyValueStore(KEYS), Serdes.String(), Serdes.Long());
    Topology topology = new Topology()
        .addSource("raw", args[0].split(","))
        .addProcessor("first", FirstOnly::new, "raw")
        .addStateStore(store, "first")
        .addSink("clean", args[1], "first");
    new KafkaStreams(topology, settings).start();
  }
}

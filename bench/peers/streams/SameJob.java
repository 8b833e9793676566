import static java.nio.charset.StandardCharsets.US_ASCII;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Objects;
import java.util.Properties;
import java.util.UUID;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.processor.api.ContextualProcessor;
import org.apache.kafka.streams.processor.api.ProcessorContext;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.processor.api.RecordMetadata;
import org.apache.kafka.streams.state.Stores;
import org.apache.kafka.streams.state.WindowStore;

/**
 * Does the filter's job: it remembers each key's first record and its SHA-256 for 30 days, and sends
 * NEW to clean, SEEN and DRIFT to duplicates, and records without a key to dead-letter.
 *
 * <p>Arguments: input topics with commas between them, those three topics, then Kafka Streams settings as name=value.
 */
public final class SameJob extends ContextualProcessor<byte[], byte[], byte[], byte[]> {
  private static final Duration WINDOW = Duration.ofDays(30);
  private static final long WINDOW_MS = WINDOW.toMillis();

  private static final String CLEAN = "clean";
  private static final String DUPLICATES = "duplicates";
  private static final String DEAD_LETTER = "dead-letter";

  private static final byte[] NEW = "NEW".getBytes(US_ASCII);
  private static final byte[] SEEN = "SEEN".getBytes(US_ASCII);
  private static final byte[] DRIFT = "DRIFT".getBytes(US_ASCII);
  private static final byte[] NO_VALUE = {};

  /** A record, as the store remembers it. Its origin is topic/partition/offset. */
  private record Copy(long time, byte[] hash, byte[] origin) {
    private static final int HASH_BYTES = 32;

    static Copy decode(byte[] stored) {
      ByteBuffer buffer = ByteBuffer.wrap(stored);
      long time = buffer.getLong();
      byte[] hash = new byte[HASH_BYTES];
      buffer.get(hash);
      byte[] origin = new byte[buffer.remaining()];
      buffer.get(origin);
      return new Copy(time, hash, origin);
    }

    byte[] encode() {
      return ByteBuffer.allocate(Long.BYTES + HASH_BYTES + origin.length).putLong(time).put(hash).put(origin).array();
    }

    byte[] id() {
      return UUID.nameUUIDFromBytes(origin).toString().getBytes(US_ASCII);
    }
  }

  private final MessageDigest sha256;
  private WindowStore<Bytes, byte[]> keys;

  private SameJob() {
    try {
      sha256 = MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every JVM has SHA-256", e);
    }
  }

  @Override
  public void init(ProcessorContext<byte[], byte[]> context) {
    super.init(context);
    keys = context.getStateStore(Peer.KEYS);
  }

  @Override
  public void process(Record<byte[], byte[]> record) {
    Bytes key = storeKey(record.key(), Peer.messageKey(record));
    if (key == null) {
      context().forward(record, DEAD_LETTER);
      return;
    }

    Copy copy = describe(record);
    Copy first = findFirst(key, copy.time());
    Headers headers = record.headers();
    headers.add("dedup-origin", copy.origin());
    if (first == null) {
      keys.put(key, copy.encode(), windowStart(copy.time()));
      headers.add("dedup-status", NEW);
      headers.add("dedup-id", copy.id());
      context().forward(record, CLEAN);
    } else {
      headers.add("dedup-status", Arrays.equals(copy.hash(), first.hash()) ? SEEN : DRIFT);
      headers.add("dedup-first-id", first.id());
      headers.add("dedup-first-origin", first.origin());
      context().forward(record, DUPLICATES);
    }
  }

  /** Returns null if a part is missing. */
  private static Bytes storeKey(byte[] scope, byte[] messageKey) {
    if (scope == null || messageKey == null) {
      return null;
    }
    byte[] joined = Arrays.copyOf(scope, scope.length + 1 + messageKey.length); // a NUL stays between them
    System.arraycopy(messageKey, 0, joined, scope.length + 1, messageKey.length);
    return Bytes.wrap(joined);
  }

  private Copy describe(Record<byte[], byte[]> record) {
    RecordMetadata place = context().recordMetadata().orElseThrow();
    String origin = place.topic() + "/" + place.partition() + "/" + place.offset();
    byte[] hash = sha256.digest(Objects.requireNonNullElse(record.value(), NO_VALUE));
    return new Copy(record.timestamp(), hash, origin.getBytes(US_ASCII));
  }

  /**
   * Returns the key's first record of the last 30 days, or null. It lies in one of two aligned windows.
   * RocksDB's Bloom filters answer such look-ups, while a range would need an iterator for each segment.
   */
  private Copy findFirst(Bytes key, long time) {
    long start = windowStart(time);
    byte[] stored = keys.fetch(key, start);
    if (stored == null) {
      stored = keys.fetch(key, start - WINDOW_MS);
    }
    if (stored == null) {
      return null;
    }
    Copy first = Copy.decode(stored);
    return time - first.time() < WINDOW_MS ? first : null;
  }

  private static long windowStart(long time) {
    return Math.floorDiv(time, WINDOW_MS) * WINDOW_MS;
  }

  public static void main(String[] args) {
    Properties settings = Peer.settings(args, 4);
    settings.put("default.key.serde", Serdes.ByteArraySerde.class);
    settings.put("default.value.serde", Serdes.ByteArraySerde.class);

    // A window's retention begins at its start, and its last key must still last 30 days.
    var windows = Stores.persistentWindowStore(Peer.KEYS, WINDOW.multipliedBy(2), WINDOW, false);
    Topology topology = new Topology()
        .addSource("raw", args[0].split(","))
        .addProcessor("judge", SameJob::new, "raw")
        .addStateStore(Stores.windowStoreBuilder(windows, Serdes.Bytes(), Serdes.ByteArray()), "judge")
        .addSink(CLEAN, args[1], "judge")
        .addSink(DUPLICATES, args[2], "judge")
        .addSink(DEAD_LETTER, args[3], "judge");
    new KafkaStreams(topology, settings).start();
  }
}

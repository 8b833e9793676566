import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.Arrays;
import java.util.Properties;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.streams.processor.api.Record;

/** What the Kafka Streams lanes share. */
final class Peer {
  /** The name of the store. The benchmark deletes its changelog topic. */
  static final String KEYS = "keys";

  private static final int ENVELOPE_BYTES = 160;

  private Peer() {}

  /** Returns the dedup-key header, or else the sender, recipient and reference of UNB, or else null. */
  static byte[] messageKey(Record<?, byte[]> record) {
    Header explicit = record.headers().lastHeader("dedup-key");
    if (explicit != null) {
      return explicit.value();
    }
    byte[] value = record.value();
    if (value == null) {
      return null;
    }
    String[] segments = new String(value, 0, Math.min(value.length, ENVELOPE_BYTES), ISO_8859_1).split("'");
    if (segments.length < 2) {
      return null;
    }
    String[] unb = segments[1].split("\\+");
    return unb.length < 6 ? null : (unb[2] + "/" + unb[3] + "/" + unb[5]).getBytes(ISO_8859_1);
  }

  /** Reads Kafka Streams settings as name=value, from args[first] on. */
  static Properties settings(String[] args, int first) {
    Properties settings = new Properties();
    for (String arg : Arrays.copyOfRange(args, first, args.length)) {
      String[] setting = arg.split("=", 2);
      settings.put(setting[0], setting[1]);
    }
    return settings;
  }
}

import org.apache.camel.Exchange;
import org.apache.camel.builder.RouteBuilder;
import org.apache.camel.component.kafka.KafkaConstants;
import org.apache.camel.component.kafka.consumer.KafkaManualCommit;
import org.apache.camel.main.Main;

/** Saves each record of a clean topic as a file. A redelivered record replaces its own file. */
public class Save extends RouteBuilder {
    @Override
    public void configure() {
        from("kafka:{{env:TOPIC}}?brokers={{env:BROKERS}}&groupId={{env:CONSUMER}}"
                + "&isolationLevel=read_committed&autoOffsetReset=earliest"
                // The default decodes values as UTF-8, which damages Latin-1 and PDFs.
                + "&valueDeserializer=org.apache.kafka.common.serialization.ByteArrayDeserializer"
                // By default Camel skips a record that it could not save.
                + "&breakOnFirstError=true&autoCommitEnable=false&allowManualCommit=true")
            // Not the sender's file name, which all parts of a batch share.
            .setHeader(Exchange.FILE_NAME, header("dedup-id").convertToString())
            .to("file:{{env:FOLDER}}?tempPrefix=.")
            .process(e -> e.getIn().getHeader(KafkaConstants.MANUAL_COMMIT, KafkaManualCommit.class).commit());
    }

    public static void main(String[] args) throws Exception {
        Main camel = new Main();
        camel.configure().addRoutesBuilder(new Save());
        camel.run();
    }
}

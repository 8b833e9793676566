import java.util.List;
import org.apache.camel.builder.RouteBuilder;
import org.apache.camel.component.kafka.KafkaConstants;
import org.apache.camel.component.kafka.consumer.KafkaManualCommit;
import org.apache.camel.main.Main;

/** Copies each record of a clean topic to the topic of its type, without opening its value. */
public class Route extends RouteBuilder {
    @Override
    public void configure() {
        String prefix = System.getenv("PREFIX");
        List<String> types = List.of(System.getenv("TYPES").split(","));

        from("kafka:{{env:TOPIC}}?brokers={{env:BROKERS}}&groupId={{env:CONSUMER}}"
                + "&isolationLevel=read_committed&autoOffsetReset=earliest"
                + "&valueDeserializer=org.apache.kafka.common.serialization.ByteArrayDeserializer"
                + "&breakOnFirstError=true&autoCommitEnable=false&allowManualCommit=true")
            .process(e -> {
                // A partner can write any type into a file, so only the listed ones have a topic.
                String type = e.getIn().getHeader("dedup-type", "", String.class);
                e.getIn().setHeader(KafkaConstants.OVERRIDE_TOPIC, prefix + (types.contains(type) ? type : "other"));
            })
            .to("kafka:{{env:PREFIX}}other?brokers={{env:BROKERS}}&maxRequestSize=33554432"
                + "&valueSerializer=org.apache.kafka.common.serialization.ByteArraySerializer")
            .process(e -> e.getIn().getHeader(KafkaConstants.MANUAL_COMMIT, KafkaManualCommit.class).commit());
    }

    public static void main(String[] args) throws Exception {
        Main camel = new Main();
        camel.configure().addRoutesBuilder(new Route());
        camel.run();
    }
}

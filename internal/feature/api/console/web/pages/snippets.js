import { fill, h } from "../dom.js";
import { card, code, field } from "../ui.js";

/** The argument is a quoted topic name. @type {Record<string, (topic: string) => string>} */
const languages = {
  Java: (topic) => `props.put("isolation.level", "read_committed");
props.put("enable.auto.commit", "false");
var consumer = new KafkaConsumer<>(props,
    new StringDeserializer(), new ByteArrayDeserializer());
consumer.subscribe(List.of(${topic}));`,
  Spring: (topic) => `@KafkaListener(topics = ${topic},
    properties = "isolation.level=read_committed")
void receive(ConsumerRecord<String, byte[]> record) {
  processOnce(record.headers().lastHeader("dedup-id"), record);
}`,
  Python: (topic) => `consumer = Consumer(config | {
    "isolation.level": "read_committed",
    "enable.auto.commit": False,
})
consumer.subscribe([${topic}])`,
  Go: (topic) => `client, err := kgo.NewClient(
    kgo.SeedBrokers(brokers...), kgo.ConsumerGroup(group),
    kgo.ConsumeTopics(${topic}),
    kgo.FetchIsolationLevel(kgo.ReadCommitted()),
    kgo.DisableAutoCommit())`,
};

/** Consumer settings for a flow. @param {string} scope @param {string} clean its clean topic, if that is known */
export function snippets(scope, clean = "") {
  const language = h("select", { ariaLabel: "Language" }, Object.keys(languages).map((name) => h("option", {}, name)));
  const topic = field("Clean topic", { value: clean, placeholder: "clean.NAME for raw-ingest.NAME" });
  const text = h("pre");
  const show = () => fill(text, languages[language.value](JSON.stringify(topic.querySelector("input")?.value || "clean.NAME")));
  language.oninput = topic.oninput = show;
  show();
  const advice = h("p", "muted", "Its records have the header ", code(`dedup-scope: ${scope}`), ". Use ", code("dedup-id"), " as the idempotency key.");
  return card("Read this flow", h("div", "column", topic, text, advice), language);
}

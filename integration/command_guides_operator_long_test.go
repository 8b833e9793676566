//go:build long

package integration

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"regexp"
	"strings"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/oauth2/clientcredentials"

	"dedupledger/internal/dev/hung"
)

// loopAndRejection dismisses the loop of an unknown file, and sends its rejected first copy again.
func loopAndRejection(term *terminal) {
	const send = "dedup send stock.csv --scope acme:sftp"
	term.install()
	term.write("stock.csv", "item;stock\n4711;12\n")
	first := strings.Fields(term.run(send + " 2>&1 | grep -o 'raw-ingest.as2/[0-9/]*'"))[0]
	term.run(send + " && " + send)

	key := strings.Fields(term.run("dedup explain " + first + " 2>&1 | grep -oE 'file:sha256:[0-9a-f]{64}'"))[0]
	term.says("dismissed 2", "dedup dismiss --key "+key+" --tenant acme --reason-code drift.equal_file --reason 'a loop'")

	term.run("dedup reject " + first + " --reason 'the ERP is down'")
	term.run("dedup release --reason-code drift.rejected --tenant acme --reason 'the ERP is back'")
	term.delivered("clean.as2", 2)
}

// answerFeeds answers once for a list and once for a loop, and releases a file that the hub cannot open.
func answerFeeds(term *terminal) {
	term.install()
	term.write("stock.csv", "item;stock\n4711;12\n")
	term.write("order.csv", "order;item\n7;4711\n")
	send := func(file string) string { return "dedup send " + file + " --scope acme:sftp --sender globex" }
	placeOf := func(file string) string {
		return regexp.MustCompile(`raw-ingest\.as2/[0-9/]+`).FindString(term.run(send(file)))
	}

	term.run(send("stock.csv"))
	list := placeOf("stock.csv")
	feed := regexp.MustCompile(`"feed": *"(\w+)"`).FindStringSubmatch(term.run("dedup review -o json"))[1]
	term.says(list, "dedup review --feed "+feed)
	term.says("stock.csv", "dedup feeds files "+feed)
	term.run("dedup release " + list + " --always --reason 'a stock list'")
	term.says("NEW", send("stock.csv"))
	term.says(feed, "dedup feeds")

	term.run("dedup release " + placeOf("stock.csv") + " --always --this-content --reason 'nothing today'")
	term.run("dedup feeds forget " + feed + " --only wide --reason 'too wide'")
	term.run("dedup feeds forget " + feed + " --reason 'ask again'")
	term.says("DRIFT", send("stock.csv"))
	term.run("dedup dismiss --feed " + feed + " --reason 'not needed'")

	term.run(send("order.csv"))
	loop := placeOf("order.csv")
	term.run("dedup dismiss " + loop + " --always --this-content --reason 'a loop'")
	term.run("dedup dismiss " + loop + " --always --reason 'numbered orders'")
	term.says("stock.csv", "dedup feeds held "+feed)
	term.says("SEEN", send("order.csv"))
	term.says("globex", "dedup report --by partner")

	term.run("xz < order.csv > order.xz")
	term.run("dedup release " + placeOf("order.xz") + " --as-is --reason 'the ERP unpacks it'")
	term.delivered("clean.as2", 6) // four stock lists, the order and the packed file
}

// addRawTopics gives a hub in use a spare raw topic, and a further one by its name.
func addRawTopics(term *terminal) {
	term.install()
	term.says("intake.raw-ingest.spare", "dedup topics ensure raw-ingest.spare")

	term.run("dedup init raw-ingest.shop --id /messageId")
	const produce = `echo '{"messageId":"m-1"}' | kcat -P -b localhost -t raw-ingest.shop -k acme:shop`
	term.run(produce + " && " + produce)
	term.drained()
	term.delivered("clean.shop", 1)
	term.run("dedup try raw-ingest.shop && dedup topics ensure raw-ingest.shop")
	term.run("dedup init raw-ingest.late --id /id && dedup init raw-ingest.late --only")
	term.run("dedup search 'unkeyed:*' && dedup actions --kind close --since 2d --limit 0")

	term.run(produce, `"m-1"`, `"m-1","total":2`)
	term.drained()
	term.says("exit 1", "dedup dismiss --kind drift --until 30d --reason old ; echo exit $?") // the item is newer
	term.run("dedup topics check")
}

func dailyActions(term *terminal) {
	term.install()
	term.await(`"status":"ready"`, "curl -s http://127.0.0.1:8080/readyz") // the second session rebalances
	term.run("dedup config flow acme:as2 -c dedup.yaml && dedup config check -c dedup.yaml && dedup config show")
	term.send("order-1=a", "order-1=a", "order-1=b")
	term.drained()
	term.open("operator/runbook")
	term.followAll("export", "dedup doctor", "curl")
	term.run("dedup token secret --renew")
	term.await("raw-ingest.as2/0/2", "dedup review")
	term.run("dedup status && dedup review --by reason && dedup healthcheck -c dedup.yaml")
	term.says("order-1", "dedup explain duplicates/3/1290", "3/1290", "0/0")
	term.says("raw-ingest.as2/0/1", "dedup review --closed --since 2d --limit 0")
	term.says("raw-ingest.as2/0/1", "dedup explain order-1")

	term.open("operator/release-and-replay")
	term.follow("dedup release raw-ingest.as2/0/2")
	term.followExit(1, "dedup release raw-ingest.as2/0/1")
	term.followAll("dedup reject", "dedup reopen")
	term.run("dedup release raw-ingest.as2/0/1 --again --reason 'INC-92'")
	term.delivered("clean.as2", 3)

	term.write("note", `{"note":`)
	term.run("for n in 1 2; do kcat -P -b localhost -t raw-ingest.as2 -p 1 -k acme:notes note; done")
	term.run("dedup topics ensure raw-ingest.edi")
	term.saveInvoice()
	term.run(produceEDI + "invoice.edi")
	term.drained()
	term.says("json.not_json", "dedup topics tail dead-letter -v")
	term.run("dedup dismiss dead-letter/1/0 --reason 'INC-88: partner informed'")

	term.write("new.yaml", term.read("dedup.yaml")+"flows:\n  - {match: acme:notes, extractors: [content]}\n  - {match: acme:as2, with_date: true}\n")
	term.open("engineer/change-the-rules")
	term.follow("dedup config activate --dry-run", "(new.yaml:19): with_date true is not among the active rules", "(new.yaml:")
	term.run("dedup config activate -c new.yaml --reason 'why' && cp new.yaml dedup.yaml")
	term.start("dedup run")
	term.open("operator/release-and-replay")
	require.Contains(term.t, term.follow("dedup redrive", "flow.unknown", "json.not_json"), "NEW")
	term.run(produceEDI + "invoice.edi")
	term.drained()
	term.delivered("clean.edi", 1)
	term.says("config.activate", "dedup actions")
}

func upkeep(term *terminal) {
	term.install()
	term.open("operator/routine-work")
	term.follow("dedup doctor")
	term.run("dedup months list")
	term.traceToACollector()
	term.run("dedup doctor --acls && dedup migrate plan && dedup topics check && " + asOwner + "dedup months ensure && " + asOwner + "dedup migrate up")

	now := strings.TrimSpace(term.run("date +%s"))
	hash := strings.TrimSpace(term.run("printf a | sha256sum | cut -c1-64"))
	term.write("legacy-as2.csv", fmt.Sprintf("scope,key,sha256,first_seen\nacme:as2,old,%[1]s,2020-01-02\nacme:as2,order-1,%[1]s,%s\n", hash, now))
	term.saveInvoice()
	term.run("mkdir processed && mv invoice.edi processed")
	term.open("operator/import-history")
	term.run("dedup import --documents processed/ --scope acme:as2")
	term.followAll("dedup import --dry-run", "dedup import legacy")
	term.run("dedup warm")
	term.send("order-1=a")
	term.drained()
	term.delivered("clean.as2", 0)
	term.open("operator/rare-cases")
	term.follow("begin")
	term.send("order-1=a")
	term.drained()
	term.delivered("clean.as2", 1)

	term.run("kafka-configs.sh --bootstrap-server kafka-1:9092 --alter --entity-type topics --entity-name raw-ingest.as2 --add-config retention.ms=5184000000")
	term.run("kafka-topics.sh --bootstrap-server kafka-1:9092 --describe --under-min-isr-partitions")
	term.run("kafka-topics.sh --bootstrap-server kafka-1:9092 --alter --topic clean.as2 --partitions 24")
	term.run("export DEDUP_TOPICS_DUPLICATES='duplicates.{tenant}' DEDUP_TOPICS_DEAD_LETTER='dead-letter.{tenant}'")
	term.open("operator/manage-topics")
	require.Contains(term.t, term.follow("dedup topics ensure"), "duplicates.beta")
	term.run("unset DEDUP_TOPICS_DUPLICATES DEDUP_TOPICS_DEAD_LETTER")

	sender, err := kgo.NewClient(kgo.SeedBrokers(term.brokers...), kgo.TransactionalID("gateway"), kgo.TransactionTimeout(3*hung.Limit), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	require.NoError(term.t, err)
	defer sender.Close()
	require.NoError(term.t, sender.BeginTransaction())
	open, err := sender.ProduceSync(term.t.Context(), &kgo.Record{Topic: "raw-ingest.as2"}).First()
	require.NoError(term.t, err)
	term.send("order-2=a")
	term.open("operator/runbook")
	term.follow("kafka-transactions.sh --bootstrap-server kafka-1:9092 find-hanging")
	term.follow("kafka-transactions.sh", "4711", fmt.Sprint(open.Offset))
	term.await("order-2", "dedup topics tail clean.as2")
}

// traceToACollector restarts the filter with the tracing of the monitoring guide.
func (term *terminal) traceToACollector() {
	collector := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	term.t.Cleanup(collector.Close)
	term.own = append(term.own, "http://collector:4318", collector.URL)
	term.open("operator/monitoring")
	term.start(term.find("DEDUP_OTEL_ENDPOINT").line)
}

// withTokens follows the first step of the server's guide, and restarts the filter.
func (term *terminal) withTokens(settings string) {
	term.open("operator/sign-in-and-tokens")
	term.followAll("umask", "dedup token new admin", "URL=", "export")
	written := regexp.MustCompile(`(?m)^http:.*\n(  .*\n)*`) // for this terminal's DEDUP_HTTP_LISTEN
	term.write("dedup.yaml", written.ReplaceAllString(term.read("dedup.yaml"), "")+settings)
	term.start("dedup run")
}

func signIn(term *terminal) {
	t := term.t
	realm, err := os.ReadFile("testdata/keycloak-realm.json")
	require.NoError(t, err)
	realm = bytes.ReplaceAll(realm, []byte(`"username": "acme-user"`), []byte(`"id": "u-maria", "username": "maria"`))
	keycloak, err := shared.services.StartKeycloak(t.Context(), bytes.ReplaceAll(realm, []byte("CONSOLE"), []byte("http://"+term.listen)))
	require.NoError(t, err)
	defer func() { require.NoError(t, keycloak.Close()) }()
	term.own = append(term.own, "https://sso.example.com/realms/hub", keycloak.Issuer(), "https://dedup.example.com", "http://"+term.listen)

	term.install()
	term.open("operator/sign-in-and-tokens")
	term.follow("openssl")
	term.write("client-secret", "test-secret\n")
	term.withTokens(term.page.yaml[0])
	term.followAll("dedup config flow", "dedup token new acme-gateway")
	term.write("tokens.yaml", term.read("tokens.yaml")+term.page.yaml[1])
	term.follow("dedup doctor")
	term.start("dedup run --no-api")
	api := freeAddress(t)
	term.ready(term.background(api, term.find("DEDUP_HTTP_LISTEN").line, "127.0.0.1:8081", api))

	login := clientcredentials.Config{
		ClientID: "dedup", ClientSecret: "test-secret", TokenURL: keycloak.Issuer() + "/protocol/openid-connect/token",
		EndpointParams: url.Values{"grant_type": {"password"}, "username": {"maria"}, "password": {"test"}},
	}
	token, err := login.Token(t.Context())
	require.NoError(t, err)
	term.run("URL=http://" + api + " DEDUP_SERVER=$URL ACCESS_TOKEN=" + token.AccessToken)
	term.follow("curl")

	term.write("m.xml", "<order/>")
	term.open("engineer/call-the-api")
	term.compare("check-and-register", `"status":"NEW"`, term.follow("curl"))
	term.says("SEEN", "dedup check --peek --scope acme:api --key 1@x --payload m.xml")
}

func audit(term *terminal) {
	term.run("createdb -U me dedup && dedup init raw-ingest.edi --kafka localhost --postgres postgres://me@localhost/dedup")
	term.withTokens("http: {tokens_file: tokens.yaml}\n")
	term.open("auditor/find-evidence")
	for name, said := range map[string]string{
		"auditor": term.follow("dedup token new auditor"), "maria": term.run("dedup token new maria --tenants acme --roles read,operate"),
	} {
		secret, _, _ := strings.Cut(regexp.MustCompile(`(?m)^\S{32,}\n`).FindString(said), "\n")
		term.write(name, secret)
		term.write("tokens.yaml", term.read("tokens.yaml")+regexp.MustCompile(`(?m)^ *- \{.*\n`).FindString(said))
	}
	term.start("dedup run")
	const invoice = "UNB+UNOC:3+NORDWIND:14+ACME:14+261102:0930+77001'UNH+1+INVOIC:D:96A:UN'BGM+380+INV-42+9'DTM+137:20261102:102'MOA+77:1687.40'UNT+5+1'UNZ+1+77001'"
	for _, edits := range [][]string{nil, {":0930", ":1015"}, {"1687", "1787", "77001", "77002"}} {
		term.write("invoice.edi", invoice, edits...)
		term.run(produceEDI+"-p 0 invoice.edi", "acme:edi", "acme:as2")
	}
	term.drained()
	term.run("DEDUP_TOKEN_FILE=maria dedup release raw-ingest.edi/0/2 --reason 'INC-88: corrected invoice' && cp auditor token")

	term.follow("export", "https://dedup.example.com", "http://"+term.listen)
	term.followAll("dedup search", "dedup explain raw")
	term.compare("evidence.html", "This message arrived 3 times\n1787.40\nmaria", term.read("evidence.html"))
	term.followAll("dedup actions", "dedup actions --since", "dedup explain acme:as2", "dedup report")
	term.says("INC-88", "dedup actions --tenant acme")
	term.exits(1, "dedup actions --tenant globex")
	for _, search := range []string{"INV-42 --since 2024-01-01 --archive", "INV-42 --thorough", "--file invoice.edi"} {
		term.says("raw-ingest.edi/0/2", "dedup search "+search)
	}

	term.follow("python3", "python3 examples", pythonTool(term.t, "python")+" "+inRepository(term.t, "examples"),
		"=localhost", "="+term.brokers[0], "2026-12-29", "$(date -u +%F)")
	term.open("engineer/route-by-type")
	term.follow("dedup replay --topic clean")
}

// backUp filters one order, takes a backup, and filters another.
func (term *terminal) backUp() {
	term.send("order-1=a")
	term.drained()
	term.open("operator/restore-and-fail-over")
	term.follow("pg_dump")
	term.send("order-2=a")
	term.drained()
}

// restore replaces the database by the backup.
func (term *terminal) restore() {
	term.stop()
	term.run("pg_restore --clean --create -d postgres dump")
}

func restoreAndStaging(term *terminal) {
	term.install()
	term.backUp()
	term.followAll("createdb -O dedup_owner staging", "pg_restore -d staging")
	address := freeAddress(term.t)
	term.write("staging.yaml", term.page.yaml[0]+"preset: auto\n", "127.0.0.1:8081", address, "s3: {bucket: edi-audit, prefix: staging/}", "dir: "+term.t.TempDir(), "topics:\n", "topics:\n  create: {replication: 1}\n")
	term.followAll("dedup copy declare", "dedup config activate", "dedup topics ensure")
	staging := term.background(address, term.find("dedup run").line, "dedup run", "env -u DEDUP_HTTP_LISTEN dedup run")
	term.ready(staging)
	require.NoError(term.t, staging.Terminate(term.t.Context()))
	term.run("dedup tenant erase acme --live --reason rehearsal -c staging.yaml && dedup copy declare --force --reason again -c staging.yaml")

	term.stop()
	term.followAll("createdb -O dedup_owner dedup_restored", "pg_restore -d dedup_restored")
	term.write("dedup.yaml", regexp.MustCompile(`(:\d+)/dedup\b`).ReplaceAllString(term.read("dedup.yaml"), "$1/dedup_restored"))
	term.run("dedup migrate status")
	term.start("dedup run")
	term.send("order-1=a", "order-2=a")
	term.drained()
	term.says("no key was accepted twice", "dedup doctor --deep")
	term.delivered("clean.as2", 2)
	term.run(asOwner+"dedup copy promote --reason 'it replaces the original'", "@db/dedup", term.local("@db/dedup_restored", nil))

	term.stop()
	term.run("dropdb dedup_restored && createdb -O dedup_owner dedup_restored")
	term.run(asOwner+"dedup migrate up", "@db/dedup", term.local("@db/dedup_restored", nil))
	term.follow("dedup topics adopt")
	term.start("dedup run")
	term.send("order-1=a", "order-3=a")
	term.drained()
	term.delivered("clean.as2", 3)
}

func rareRepairs(term *terminal) {
	t := term.t
	here := []string{"as2/3/8790", "as2/0/1", "as2/3", "as2/0", "8812", "1"}
	term.install()
	term.drained()
	term.stop()
	term.send("corrupt=a", "expired=a")
	term.open("operator/rare-cases")
	term.follow("dedup skip", here...)
	term.follow("dedup skip", here...)
	term.deleteRecords(t, "raw-ingest.as2", 0, 2)
	term.start("dedup run")
	term.drained()
	term.run("dedup dismiss raw-ingest.as2/3/8790 --reason 'INC-72: resent'", here...)
	term.followAll("dedup topics hanging", "dedup topics hanging --end")
	term.run("dedup topics hanging --end --assume committed && dedup topics hanging --end --assume aborted")

	term.backUp()
	term.takeOutputs(t, "clean.as2", 0)
	term.restore()
	term.launch("dedup run")
	term.await("outputs_gone", "curl -s localhost:9090/readyz")
	term.open("operator/rare-cases")
	term.await("are committed, but cannot all be recovered", "dedup repair raw-ingest.as2/0 --dry-run")
	term.follow("dedup repair raw-ingest.as2/3 --accept-gap", here...)
	term.drained()

	term.restore()
	_, err := term.admin.DeleteGroup(t.Context(), term.group)
	require.NoError(t, err)
	term.launch("dedup run")
	term.await("outputs_gone", "curl -s localhost:9090/readyz")
	term.await("cannot tell whether", "dedup repair raw-ingest.as2/0 --dry-run")
	term.follow("dedup repair raw-ingest.as2/3 --assume", "as2/3", "as2/0", "8812", "4")
	term.drained()
	term.delivered("clean.as2", 0)

	term.stop()
	term.run("export DEDUP_KAFKA_GROUP=renamed")
	term.follow("dedup topics adopt")
	term.start("dedup run")
	term.stop()
	term.deleteTopic(t, "raw-ingest.as2")
	term.run("dedup topics ensure raw-ingest.as2")
	retire := regexp.MustCompile(`dedup topics retire \S+`).FindString(term.run("dedup doctor || true"))
	term.run("dedup topics retire --all --dry-run")
	term.run(retire + " --recover --accept-gap --dry-run")
	term.run(retire + " --reason recreated")
	term.start("dedup run")
}

func archiveAndErasure(term *terminal) {
	term.install()
	term.stop()
	term.write("dedup.yaml", term.read("dedup.yaml")+
		"archive: {dir: "+term.t.TempDir()+", allow_ephemeral: true, keep: 100y, postgres_url: 'postgres://dedup_owner@db/dedup'}\n")
	term.db.OwnerURL = term.local("postgres://dedup_owner@db/dedup", nil)
	term.addOldMonth(term.t, "2019-03")
	term.start("dedup run")
	term.open("auditor/archive-and-erase")
	term.followAll("dedup doctor", "dedup archive run --dry-run")
	term.run("dedup archive run --keep-online --month 2026-11", "2026-11", "2019-03")
	term.run("dedup archive run && dedup archive verify --skip-frozen")
	term.run("dedup archive verify --head " + regexp.MustCompile(`[0-9a-f]{64}`).FindString(term.run("dedup archive verify")))
	term.write("invoice.xml", "2019-03")
	term.compare("search", "hdr:2019-03", term.follow("dedup search"))
	term.follow("dedup archive restore")
	term.open("auditor/what-is-stored")
	term.followAll("dedup tenant export", "dedup tenant erase")
	term.run("dedup archive expire --reason yearly && dedup archive repair && dedup archive forget --dry-run")
	term.run("dedup tenant hold acme --name 4711 --reason lawsuit")
	term.exits(1, "dedup tenant erase acme --keep-archive --reason 'contract ended'")
	term.run("dedup tenant hold acme --release --reason settled")

	term.backUp()
	term.run("dedup tenant erase acme --live --reason mistake")
	term.restore()
	term.follow("dedup tenant reinstate")
	term.start("dedup run")
	term.run("dedup archive adopt --dry-run && dedup archive adopt --reason restored")
	term.send("order-1=a", "order-2=a")
	term.drained()
	term.delivered("clean.as2", 2)
}

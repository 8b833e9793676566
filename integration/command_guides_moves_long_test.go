//go:build long

package integration

import (
	"strings"

	"github.com/stretchr/testify/require"
)

// observeFirst ends with a consumer that gets nothing of what the old route has processed.
func observeFirst(term *terminal) {
	t := term.t
	term.copySamples("archive")
	term.run("createdb -U me dedup && dedup init raw-ingest.edi --kafka localhost --postgres postgres://me@localhost/dedup")
	term.run("dedup import --documents archive/1-invoice.edi archive/2-batch.edi --scope acme:as2")
	term.run("sed s/INV-41/INV-44/ archive/1-invoice.edi > new.edi && sed s/INV-44/INV-45/ new.edi > next.edi")

	term.open("engineer/observe-before-enforcing")
	term.followAll("cp dedup.yaml", "echo", "dedup config activate", "dedup run", "dedup config flow")
	term.run("dedup send archive/1-invoice.edi new.edi --scope acme:sftp -c observe.yaml")
	term.await("exit 0", "dedup doctor --drained -c observe.yaml ; echo exit $?")
	term.delivered("clean.edi", 2)
	term.says("1-invoice.edi", "dedup explain INV-41")
	term.followAll("dedup report", "dedup doctor", "kafka-consumer-groups", "dedup config activate")

	term.says("SEEN", "dedup send new.edi --scope acme:as2")
	term.says("only observed", "dedup explain INV-44")
	term.run("dedup reject $(dedup send next.edi --scope acme:as2 | grep -o 'raw-ingest.edi/[0-9/]*') --reason 'unknown supplier'")
	term.says("new version", "dedup send next.edi --scope acme:as2")
	term.run("dedup send next.edi archive/2-batch.edi --scope acme:sftp")

	next := term.read("next.edi")
	require.Equal(t, []string{next, next}, term.unreadByERP("clean.edi"), "the rejected invoice and its resend")

	term.addSecondTenant()
	require.Equal(t, []string{next, next, term.read("live.edi")}, term.unreadByERP("clean.edi"))
	require.Equal(t, []string{next}, term.unreadByERP("clean.beta"))
}

// addSecondTenant takes beta live while acme gets live.edi. Beta's old route has missed next.edi.
func (term *terminal) addSecondTenant() {
	const beta = " --topic raw-ingest.beta --scope beta:sftp"
	activate := func(file string) {
		term.launch("dedup run -c " + file)
		term.run("dedup config activate --reason beta -c " + file)
		term.ready(term.filter)
	}
	term.run("dedup init raw-ingest.beta && dedup import --documents archive/1-invoice.edi --scope beta:as2")
	term.write("observe.yaml", term.read("dedup.yaml")+`flows: [{match: "beta:*", mode: observe}]`)
	activate("observe.yaml")
	term.run("dedup import --documents archive/2-batch.edi --scope beta:as2 -c observe.yaml")
	missed := strings.Fields(term.run("dedup send next.edi -c observe.yaml" + beta + " | grep -o 'raw-ingest.beta/[0-9/]*'"))[0]
	term.run("dedup send archive/1-invoice.edi new.edi -c observe.yaml" + beta)
	term.run("sed s/INV-44/INV-46/ new.edi > live.edi && dedup send live.edi -c observe.yaml --topic raw-ingest.edi --scope acme:as2")
	term.run("kafka-consumer-groups.sh --bootstrap-server kafka:9092 --group erp --topic clean.beta --reset-offsets --to-latest --execute")
	activate("dedup.yaml")
	term.run("dedup reject " + missed + " --reason 'not processed'")
	term.run("dedup send archive/1-invoice.edi archive/2-batch.edi new.edi next.edi" + beta)
}

func (term *terminal) unreadByERP(topic string) (values []string) {
	offsets, err := term.admin.FetchOffsets(term.t.Context(), "erp")
	require.NoError(term.t, err)
	for _, r := range term.committedIn(term.t, topic) {
		if from, _ := offsets.Lookup(r.Topic, r.Partition); r.Offset >= from.At {
			values = append(values, string(r.Value))
		}
	}
	return values
}

// olderHub moves a hub with the rules of 0.5.0's init to the preset.
func olderHub(term *terminal) {
	term.copySamples("inbox")
	term.write("dedup.yaml", `kafka: {brokers: ["kafka:9092"]}
postgres: {url: "postgres://me@localhost/dedup"}
flows: [{match: "*:*", aliases: [document], invoice_date: year}]
`)
	term.run("export DEDUP_TOPICS_CREATE_REPLICATION=1 && createdb -U me dedup && dedup migrate up && dedup topics ensure raw-ingest.edi")
	term.start("dedup run")
	term.run("cp inbox/1-invoice.edi first.edi && sed s/INV-4/INV-5/ first.edi > reset.edi")
	term.says("DRIFT", "dedup send first.edi reset.edi --scope acme:edi")
	term.run("dedup release --reason-code drift.other_document --reason 'the counter was reset'")
	term.delivered("clean.edi", 2)

	term.open("operator/older-hubs")
	term.write("new.yaml", term.read("dedup.yaml")+term.page.yaml[0])
	term.followAll("dedup topics ensure", "dedup config activate --dry-run")
	term.launch("dedup run -c new.yaml")
	term.await("activate", `curl -s http://127.0.0.1:8080/readyz -H "Authorization: Bearer $(dedup token secret)"`)
	term.follow("dedup config activate -c")
	term.ready(term.filter)
	term.run("cp new.yaml dedup.yaml && dedup send inbox/2-batch.edi reset.edi --scope acme:edi")
	term.delivered("clean.edi", 4)
	term.run("dedup send inbox/2-batch.edi --scope acme:sftp")
	term.delivered("clean.edi", 4)
	term.moveTenant()
}

// moveTenant takes acme, which has sent the sample batch, to a second ledger.
func (term *terminal) moveTenant() {
	term.stop()
	term.run("dedup tenant export acme --reason move")
	term.write("dedup.yaml", strings.Replace(term.read("dedup.yaml"), "/dedup", "/second", 1))
	term.run("createdb -U me second && dedup migrate up --skip-indexes && dedup migrate up")
	term.run("dedup import acme-export --reason move")
	term.ready(term.background(term.listen, "dedup serve"))
	term.says("SEEN", "dedup split inbox/2-batch.edi --out parts && dedup check --document $(ls parts/* | head -1) --scope acme:as2")
}

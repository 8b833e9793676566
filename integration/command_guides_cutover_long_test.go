//go:build long

package integration

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/dev/rig"
)

// cutover is a hub whose tenants go live one after another, while all of them get files.
type cutover struct {
	*terminal
	tenants []*movingTenant
	files   int // so far; each has an envelope of its own
}

// movingTenant has its own folder, and an old route that processes each message once.
type movingTenant struct {
	name, channel string
	in            string       // the watched folder, seen from its own
	gateway       func([]byte) // receives a file once it is switched
	switched      bool
	watcher       *rig.Process

	sent       []string // the distinct messages of its partners
	byOldRoute []string
	checked    []string // what the old duplicate check knows
}

// threeTenants requires that the old route and the new consumer together process each message once.
func threeTenants(term *terminal) {
	term.run("createdb -U me dedup && dedup init raw-ingest.edi --kafka localhost --postgres postgres://me@localhost/dedup")
	term.start("dedup run")
	c := &cutover{terminal: term}
	as2 := term.startOpenAS2("BETA", "GAMMA")
	acme := c.addTenant("acme", "sftp", "in", func(file []byte) {
		require.Zero(c.t, c.lftp(lftpTemporary, "acme/in", fmt.Sprint(c.files, ".edi"), file))
	})
	beta := c.addTenant("beta", "as2", "../as2/BETA", func(file []byte) { c.postAS2(as2, "BETA", file) })
	gamma := c.addTenant("gamma", "as2", "../as2/GAMMA", func(file []byte) { c.postAS2(as2, "GAMMA", file) })
	term.run("mkdir -p as2/BETA as2/GAMMA left-over")
	stopTraffic := c.steadyTraffic()

	c.importArchive(acme, "acme")
	c.switchGateway(acme)
	retry := c.reuseAName(acme)
	c.finish(acme)
	retry()

	c.importArchive(beta, "bta")
	c.testWatcher(beta, "beta", "Did you mean bta?")
	c.says("no traffic yet: bta", "dedup doctor")
	c.run("dedup tenant erase bta --live --reason mistyped")
	c.importArchive(beta, "beta")
	c.switchGateway(beta)
	c.finish(beta)

	c.importArchive(gamma, "gamma")
	c.testWatcher(gamma, "Gamma", "Did you mean gamma?")
	c.switchGateway(gamma)
	c.finish(gamma)

	c.goBack(acme)
	acme.switched = true
	c.finish(acme)

	steady := stopTraffic()
	c.count()
	require.Equal(c.t, steady, c.consumed("delta"))
	c.t.Logf("delta, live all the time: %d messages, each once and in order", len(steady))
}

func (c *cutover) addTenant(name, channel, in string, gateway func([]byte)) *movingTenant {
	m := &movingTenant{name: name, channel: channel, in: in, gateway: gateway}
	c.tenants = append(c.tenants, m)
	c.run(fmt.Sprintf("mkdir -p %[1]s/archive && cp dedup.yaml %[1]s", name))
	c.receive(m, processedOrder(0))
	c.receive(m, processedInvoice(0, 1, 100))
	return m
}

// steadyTraffic sends invoices of a tenant that is live already, each of them twice.
func (c *cutover) steadyTraffic() (stop func() []string) {
	ctx, cancel := context.WithCancel(c.t.Context())
	ended := make(chan error, 1)
	var sent []string
	go func() {
		ticks := time.Tick(500 * time.Millisecond)
		var err error
		for n := 0; ctx.Err() == nil && err == nil; n++ {
			sent = append(sent, processedInvoice(n/2, 1, 100))
			record := &kgo.Record{Topic: "intake.raw-ingest.edi", Key: []byte("delta:as2"), Value: processedFile(n+1, sent[n])}
			err = c.client.ProduceSync(c.t.Context(), record).FirstErr()
			<-ticks
		}
		ended <- err
	}()
	return func() []string {
		cancel()
		require.NoError(c.t, <-ended)
		return slices.Compact(sent)
	}
}

// fileOf notes that a partner has sent a message, and returns its file.
func (c *cutover) fileOf(m *movingTenant, message string) []byte {
	if !slices.Contains(m.sent, message) {
		m.sent = append(m.sent, message)
	}
	c.files++
	return processedFile(c.files, message)
}

func (c *cutover) receive(m *movingTenant, message string) {
	if m.switched {
		m.gateway(c.fileOf(m, message))
	} else {
		c.oldRoute(m, message, time.Now())
	}
}

func (c *cutover) oldRoute(m *movingTenant, message string, arrived time.Time) {
	file := c.fileOf(m, message)
	if slices.Contains(m.checked, message) {
		return
	}
	m.checked = append(m.checked, message)
	m.byOldRoute = append(m.byOldRoute, message)
	name := fmt.Sprintf("%s/archive/März's file %d.edi", m.name, c.files)
	c.write(name, string(file))
	require.NoError(c.t, os.Chtimes(filepath.Join(c.folder, name), arrived, arrived))
}

func (c *cutover) newInvoice() string { return processedInvoice(c.files, 1, 100) }

// traffic brings each tenant a resend of its last message, and a new invoice.
func (c *cutover) traffic() {
	for _, m := range c.tenants {
		c.receive(m, m.sent[len(m.sent)-1])
		c.receive(m, c.newInvoice())
	}
}

// command returns the guide's command that contains a text, for a tenant whose name is typed so.
func (c *cutover) command(m *movingTenant, typed, text string) string {
	blocks := readPage(c.t, "start/go-live").blocks
	i := slices.IndexFunc(blocks, func(b pageCommand) bool { return strings.Contains(b.line+"\n", text) })
	require.GreaterOrEqual(c.t, i, 0, text)
	return strings.NewReplacer("birch:sftp", typed+":"+m.channel, "send in ", "send "+m.in+" ").Replace(blocks[i].line)
}

// steps runs commands of the guide. Files arrive after each.
func (c *cutover) steps(m *movingTenant, typed string, texts ...string) {
	for _, text := range texts {
		c.run("cd " + m.name + " && " + c.command(m, typed, text))
		c.traffic()
	}
}

// importArchive is steps 1 and 2.
func (c *cutover) importArchive(m *movingTenant, typed string) {
	c.steps(m, typed, "dedup try", "> step2.txt", "--dry-run", "--documents archive --scope birch:sftp\n")
}

func (c *cutover) watch(m *movingTenant, typed string) {
	m.watcher = c.background("", "--chdir="+m.name+" "+c.command(m, typed, "dedup send in"))
}

func (c *cutover) testWatcher(m *movingTenant, typed, logged string) {
	c.watch(m, typed)
	until(c.t, "the watcher logs "+logged, func(context.Context) (bool, error) { return strings.Contains(m.watcher.Log(), logged), nil })
	require.NoError(c.t, m.watcher.Terminate(c.t.Context()))
}

// switchGateway is step 3. The old route still gets a change of the order, archives a file of
// last week, and fails on two files: one is moved by hand, and the partner resends the other.
func (c *cutover) switchGateway(m *movingTenant) {
	c.steps(m, m.name, "mkdir in")
	c.testWatcher(m, m.name, "watching")
	c.receive(m, processedOrder(1))
	m.switched = true
	c.traffic()

	c.oldRoute(m, c.newInvoice(), time.Now().AddDate(0, 0, -7))
	c.write(filepath.Join(m.name, m.in, "failed.edi"), string(c.fileOf(m, c.newInvoice())))
	c.fileOf(m, c.newInvoice())
}

// finish is steps 4 and 5.
func (c *cutover) finish(m *movingTenant) {
	c.steps(m, m.name, "> step4.txt", "comm ", "mkdir -p rest", "xargs ", "--documents rest")
	c.watch(m, m.name)
	c.traffic()
	c.awaitSent(m)
	require.NotContains(c.t, m.watcher.Log(), "WARN")
}

func (c *cutover) awaitSent(m *movingTenant) {
	c.await("waiting: 0.", fmt.Sprintf("cd %s; echo waiting: $(find %s done/sending -type f ! -name '.in.*' 2>/dev/null | wc -l).", m.name, m.in))
}

// reuseAName uploads a second file under a waiting file's name, in each of lftp's ways. The partner
// can retry once the watcher runs and the left-over file is gone.
func (c *cutover) reuseAName(m *movingTenant) (retry func()) {
	ways := []string{lftpPut, lftpTemporary, lftpMirror}
	var refused [][]byte
	for i, how := range ways {
		name := fmt.Sprint("invoice", i)
		first := c.fileOf(m, c.newInvoice())
		refused = append(refused, c.fileOf(m, c.newInvoice()+"FTX+AAI+++longer'"))
		require.Zero(c.t, c.lftp(how, "acme/in", name, first), how)
		require.NotZero(c.t, c.lftp(how, "acme/in", name, refused[i]), how)
		require.Equal(c.t, string(first), c.read("acme/in/"+name), how)
	}
	return func() {
		c.open("engineer/connect-a-gateway")
		c.follow("find", "find /srv/edi/in", "PATH=/usr/bin find acme/in", "/srv/edi", c.folder, "-cmin +10", "")
		for i, how := range ways {
			require.Zero(c.t, c.lftp(how, "acme/in", fmt.Sprint("invoice", i), refused[i]), how)
		}
	}
}

func (c *cutover) goBack(m *movingTenant) {
	m.switched = false
	c.awaitSent(m)
	require.NoError(c.t, m.watcher.Terminate(c.t.Context()))
	until(c.t, "the consumer has the last file", func(context.Context) (bool, error) {
		return slices.Contains(c.consumed(m.name), m.sent[len(m.sent)-1]), nil
	})
	m.checked = append(m.checked, c.consumed(m.name)...)
	c.traffic()
	c.traffic()
}

// consumed returns the messages that a consumer of clean gets for a tenant.
func (c *cutover) consumed(tenant string) (messages []string) {
	for _, r := range c.committedIn(c.t, "clean.edi") {
		if strings.HasPrefix(header(r, "dedup-scope"), tenant+":") {
			_, rest, _ := strings.Cut(string(r.Value), "'UNH+1+")
			message, _, _ := strings.Cut(rest, "UNT+")
			messages = append(messages, message)
		}
	}
	return messages
}

// count lets the partners resend everything but the replaced order, and change that order again.
func (c *cutover) count() {
	for _, m := range c.tenants {
		for _, message := range m.sent[1:] {
			c.receive(m, message)
		}
	}
	for _, m := range c.tenants {
		c.awaitSent(m)
		c.receive(m, processedOrder(2))
	}
	for _, m := range c.tenants {
		c.awaitSent(m)
	}
	c.drained()

	for _, m := range c.tenants {
		consumed := c.consumed(m.name)
		require.ElementsMatch(c.t, m.sent, slices.Concat(m.byOldRoute, consumed), m.name)
		c.t.Logf("%s: %d messages, %d by the old route and %d by the consumer", m.name, len(m.sent), len(m.byOldRoute), len(consumed))
	}
	c.says("resent, 0 sent to review, 0 unreadable", "dedup report --by month")
	c.t.Logf("%d files", c.files)
}

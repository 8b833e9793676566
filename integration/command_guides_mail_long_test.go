//go:build long

package integration

import (
	"fmt"
	"net"
	"os"
	"regexp"
	"strings"

	"github.com/stretchr/testify/require"
)

const dovecotConfig = `base_dir = %[1]s/run
state_dir = %[1]s/run
log_path = /dev/stderr
protocols = imap
listen = 127.0.0.1
ssl_cert = <%[1]s/cert.pem
ssl_key = <%[1]s/key.pem
default_login_user = %[2]s
default_internal_user = %[2]s
default_internal_group = %[3]s
mail_location = maildir:%[1]s/box
passdb {
  driver = static
  args = password=secret
}
userdb {
  driver = static
  args = uid=%[2]s gid=%[3]s
}
service anvil {
  chroot =
}
service imap-login {
  chroot =
  inet_listener imap {
    port = 0
  }
  inet_listener imaps {
    port = %[4]s
  }
}
`

// mailbox is a Dovecot on 127.0.0.1. Its folder also stands for the page's /srv/edi.
type mailbox struct {
	*terminal
	home, port string
	asUser     string // the prefix of a command, because Dovecot and getmail refuse to work as root
	mails      int
}

func startMailbox(term *terminal) *mailbox {
	t := term.t
	home, err := os.MkdirTemp("", "mail") // another user cannot enter t.TempDir
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, os.RemoveAll(home)) })
	m := &mailbox{terminal: term, home: home}
	_, m.port, err = net.SplitHostPort(freeAddress(t))
	require.NoError(t, err)

	if os.Geteuid() == 0 {
		m.asUser = "setpriv --reuid=nobody --regid=nogroup --clear-groups --pdeathsig=keep "
		term.run("chown nobody " + home)
	}
	ids := strings.Fields(term.run(m.asUser + "id -un && " + m.asUser + "id -gn"))
	m.save("dovecot.conf", fmt.Sprintf(dovecotConfig, home, ids[0], ids[1], m.port))
	term.run(m.asUser+"mkdir -p HOME/box/new HOME/box/cur HOME/box/tmp", "HOME", home)
	term.run(m.asUser+"openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=127.0.0.1 -keyout HOME/key.pem -out HOME/cert.pem", "HOME", home)

	server := term.background("", m.asUser+"/usr/sbin/dovecot -F -c "+home+"/dovecot.conf")
	require.NoError(t, server.Until(t.Context(), func() bool { return strings.Contains(server.Log(), "starting up") }))
	return m
}

func (m *mailbox) save(name, text string) {
	m.write("saved", text)
	m.run(m.asUser + "tee " + m.home + "/" + name + " < saved")
}

// receive puts a mail with these attachments into the mailbox.
func (m *mailbox) receive(text string, attachments ...string) {
	mail := "From: billing@globex.example\nTo: invoices@acme.example\nSubject: Invoice\nMIME-Version: 1.0\n" +
		"Content-Type: multipart/mixed; boundary=cut\n\n--cut\nContent-Type: text/plain\n\n" + text + "\n"
	var parts strings.Builder
	for i, file := range attachments {
		fmt.Fprintf(&parts, "--cut\nContent-Type: application/octet-stream\nContent-Disposition: attachment; filename=%d.dat\n\n%s\n", i, file)
	}
	m.mails++
	m.save(fmt.Sprint("box/new/", m.mails), mail+parts.String()+"--cut--\n")
}

// receiveMail follows the recipe with a real fetcher, and sends a mail for each row of its table.
func receiveMail(term *terminal) {
	t := term.t
	term.copySamples("inbox")
	term.run("createdb -U me dedup && dedup init raw-ingest.edi --kafka localhost --postgres postgres://me@localhost/dedup")
	term.start("dedup run")
	term.run("dedup send inbox/5-order.x12 --scope acme:as2") // or the watcher warns of a new tenant
	m := startMailbox(term)

	term.open("engineer/connect-a-gateway")
	term.follow("mkdir -p /srv/edi/mail", "mkdir", m.asUser+"mkdir", "/srv/edi", m.home)
	page, err := os.ReadFile("../docs/engineer/connect-a-gateway.md")
	require.NoError(t, err)
	settings := regexp.MustCompile("(?s)```ini\n(.*?)```").FindStringSubmatch(string(page))[1]
	m.save("mail/password", "secret\n")
	m.save("mail/getmailrc", strings.NewReplacer(
		"imap.example.com", "127.0.0.1", "993", m.port, "/etc/ssl/certs/ca-certificates.crt", m.home+"/cert.pem", "/srv/edi", m.home,
	).Replace(settings))

	fetch := term.find("getmail").line
	watcher := term.background("", term.find("dedup send /srv/edi/mail").line, "/srv/edi", m.home)
	arrives := func(counts string) {
		term.run(fetch, "getmail --", m.asUser+"getmail --", "/srv/edi", m.home)
		term.await(counts, "dedup report --tenant acme --by month")
	}
	invoice := func(number string) string {
		return strings.ReplaceAll(term.read("inbox/3-invoice.xml"), "RE-17", number)
	}

	m.receive("Our invoice.", invoice("RE-1"))
	m.receive("Two more.", invoice("RE-2"), invoice("RE-3"))
	m.receive("We have moved.")
	arrives("5 delivered, 0 resent, 0 sent to review, 0 unreadable")

	m.receive("This is still open.", invoice("RE-1"))
	m.receive("Please pay to DE24999999990000009876 from now on.", invoice("RE-1"))
	arrives("5 delivered, 1 resent, 1 sent to review, 0 unreadable")

	term.write("again.xml", invoice("RE-2"))
	term.says("SEEN", "dedup send again.xml --scope acme:as2")
	term.says("dedup-partner: billing", "dedup topics tail clean.edi")
	term.says("0 left", "echo $(find HOME/box/new HOME/box/cur -type f | wc -l) left", "HOME", m.home)
	term.delivered("clean.edi", 5)
	require.NoError(t, watcher.Terminate(t.Context()))
	require.NotContains(t, watcher.Log(), "WARN")
}

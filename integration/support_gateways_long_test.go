//go:build long

package integration

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"regexp"
	"strings"

	"github.com/stretchr/testify/require"
)

// recipe returns the first group of a pattern in docs/engineer/connect-a-gateway.md.
func (term *terminal) recipe(pattern string) string {
	term.t.Helper()
	text, err := os.ReadFile("../docs/engineer/connect-a-gateway.md")
	require.NoError(term.t, err)
	found := regexp.MustCompile(pattern).FindSubmatch(text)
	require.NotNil(term.t, found, pattern)
	return string(found[1])
}

// The ways in which lftp can upload the file in the folder out.
const (
	lftpPut       = "mput out/*"
	lftpTemporary = "set xfer:use-temp-file yes; mput out/*"
	lftpMirror    = "mirror -R out ."
)

// lftp uploads a file to OpenSSH's SFTP server, which has the page's options and runs without
// sshd. It returns the client's exit code.
func (term *terminal) lftp(how, folder, name string, value []byte) int {
	term.t.Helper()
	server := "/usr/lib/openssh/sftp-server -d " + folder + term.recipe(`internal-sftp -d /upload(.*)`)
	if os.Geteuid() == 0 { // root could write to a read-only file
		server = "setpriv --bounding-set=-all --inh-caps=-all " + server
	}
	term.write("server.sh", "exec "+server)
	term.run("rm -rf out && mkdir out")
	term.write("out/"+name, string(value))

	_, code := term.try(term.t.Context(), `lftp --norc -c 'set net:max-retries 1; set sftp:connect-program "sh server.sh"; open -u globex, sftp://127.0.0.1; `+how+"'")
	return code
}

const openAS2Config = `<openas2>
<properties log_date_format="HH:mm:ss"/>
<certificates classname="org.openas2.cert.PKCS12CertificateFactory" filename="%home%/keys.p12" password="unused" interval="300"/>
<partnerships classname="org.openas2.partner.XMLPartnershipFactory" filename="%home%/partners.xml" interval="300"/>
<processor classname="org.openas2.processor.DefaultProcessor" pendingMDN="%home%/pending" pendingMDNinfo="%home%/pending-info">
  <module classname="org.openas2.processor.sender.MDNSenderModule"/>
  <module classname="org.openas2.processor.receiver.AS2ReceiverModule" address="127.0.0.1" port="PORT"
          errordir="%home%/errors" errorformat="sender.as2_id"/>
  STORAGE
</processor>
</openas2>`

// startOpenAS2 receives from GLOBEX for some AS2 IDs, with the page's storage module. It returns the URL.
func (term *terminal) startOpenAS2(recipients ...string) string {
	term.t.Helper()
	jars := shared.services.Tool("kafka") + "/openas2"
	require.DirExists(term.t, jars, "run internal/dev/devservices/install.sh --long")
	address := freeAddress(term.t)
	_, port, err := net.SplitHostPort(address)
	require.NoError(term.t, err)

	var partners strings.Builder
	for _, id := range recipients {
		fmt.Fprintf(&partners, `<partner name="%[1]s" as2_id="%[1]s"/><partnership name="%[1]s"><sender name="GLOBEX"/><receiver name="%[1]s"/>`+
			`<attribute name="protocol" value="as2"/></partnership>`, id)
	}
	term.write("partners.xml", `<partnerships><partner name="GLOBEX" as2_id="GLOBEX"/>`+partners.String()+"</partnerships>")
	storage := strings.ReplaceAll(term.recipe(`(?s)(<module .*?/>)`), "/srv/edi", term.folder)
	term.write("config.xml", openAS2Config, "PORT", port, "STORAGE", storage)
	term.run("keytool -J-Dkeystore.pkcs12.legacy -genkeypair -keyalg RSA -dname CN=hub -keystore keys.p12 -storepass unused")

	// Unless JavaMail comes first, its content handlers may not be found, and no receipt is written.
	classes := jars + "/javax.mail-1.6.1.jar:" + jars + "/*"
	server := term.background("", "java -cp '"+classes+"' org.openas2.app.OpenAS2Server "+term.folder+"/config.xml")
	require.NoError(term.t, server.Until(term.t.Context(), func() bool { return strings.Contains(server.Log(), " started.") }))
	return "http://" + address
}

// postAS2 requires a positive receipt. Every message has the same Message-ID, which ends like a temporary file.
func (term *terminal) postAS2(url, recipient string, value []byte) {
	term.t.Helper()
	request, err := http.NewRequestWithContext(term.t.Context(), http.MethodPost, url, strings.NewReader(string(value)))
	require.NoError(term.t, err)
	request.Close = true
	for name, text := range map[string]string{
		"AS2-Version": "1.1", "AS2-From": "GLOBEX", "AS2-To": recipient, "Message-ID": "<1@globex.tmp>", "Subject": "EDI",
		"Content-Type": "application/edifact", "Disposition-Notification-To": "globex",
	} {
		request.Header.Set(name, text)
	}

	response, err := http.DefaultClient.Do(request)
	require.NoError(term.t, err)
	defer response.Body.Close()
	receipt, err := io.ReadAll(response.Body)
	require.NoError(term.t, err)
	require.Regexp(term.t, `(?i); *processed\r?\n`, string(receipt))
}

package try

import (
	"regexp"
	"strings"

	"dedupledger/topics/msgkey"
)

var (
	mailHeader = regexp.MustCompile(`(?im)^(from|received|return-path):`)
	tableHead  = regexp.MustCompile(`^[^<{\[\r\n]+[,;\t][^\r\n]*\r?\n[^\r\n]*[,;\t]`)
	isoMessage = regexp.MustCompile(`(?s)urn:iso:std:iso:20022.*?<(?:\w+:)?(\w+)>\s*<(?:\w+:)?GrpHdr>`)
)

// hintFor says how to read a file of a format that no built-in rule knows, or returns "".
func hintFor(reason string, value []byte) string {
	const rule = `: give --config a file with flows: [{match: "*:*", extractors: [auto], xml_paths: [`
	head := value[:min(len(value), 4096)]
	unknown := reason == string(msgkey.KeyNotFound) || strings.HasSuffix(reason, ".unknown_root")
	switch format, iso := msgkey.Sniff(value), isoMessage.FindSubmatch(head); {
	case format == msgkey.FormatMIME && mailHeader.Match(head) && (unknown || strings.HasPrefix(reason, "as4.")):
		return "An e-mail: save its attachments, and try those"
	case !unknown:
	case format == msgkey.FormatXML && iso != nil:
		header := "/Document/" + string(iso[1]) + "/GrpHdr/"
		if strings.HasSuffix(header, "Initn/GrpHdr/") { // two payers may choose the same ID
			header = header + "InitgPty/Nm, " + header
		}
		return "ISO 20022" + rule + header + "MsgId]}]"
	case format == msgkey.FormatXML:
		return "Not JSON, and XML that these rules do not read" + rule + "/PATH/OF/ITS/ID]}], and no --key"
	case format == msgkey.Unknown && tableHead.Match(head):
		return "Not JSON, but a table: --key content finds identical files; for single rows, convert it to JSON Lines and use --key /COLUMN"
	}
	return ""
}

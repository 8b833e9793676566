package review

import (
	"regexp"

	"dedupledger/ledger"
)

// Advice says in a line what a reason code means, and what an operator can do.
type Advice struct{ Summary, Action string }

const (
	// Without an alias, the ledger cannot tell a correction from another document.
	compareFirst = "Release a correction. Also release a file if its document number has changed. Dismiss a copy whose changes the receiver does not need."
	askPartner   = "Ask the partner to correct and resend it, and dismiss these once the resend has arrived."
	answerOnce   = "For a loop, or a file that says \"nothing today\", choose \"Answer once\" for this content (on the command line, --always --this-content)."
	answerWide   = " For a list or a report, answer for the whole feed (--always)."
	afterLoop    = " Release a copy that came after its loop had ended: it may be a new order."
	orAsIs       = " If the receiver can read such a file, you can instead release these as-is: the documents inside are then neither checked nor remembered."
	allFormats   = "Have an administrator set formats: all, then redrive these. A hub without the preset needs a dedup-key header or the content extractor instead, and splits no package."
	changeRule   = "If the file is valid, have an administrator change the flow's rule, then redrive these."
)

// advices are tried in order. Codes share their endings across formats.
var advices = []struct {
	codes *regexp.Regexp
	Advice
}{
	{codes(ledger.ReasonOtherDocument), Advice{"Another document under a used control number or transport ID", "Release these. A document with its own number is no resend, and the receiver never gets a dismissed one. Ask the partner not to reuse control numbers."}},
	{codes(ledger.ReasonOtherSyntax), Advice{"The same invoice in another syntax", "The receiver has this invoice, with the same seller, number and amount due. Dismiss these, unless the receiver could not read the first one."}},
	{codes(ledger.ReasonSameInvoice), Advice{"The same invoice in another format, or from another sender", "The receiver has an invoice with this seller and number. Compare the amounts and bank accounts. Dismiss it unless it is a correction, or the receiver could not read the first one. If the partner always sends both, an engineer can end such reviews with on_drift: drop."}},
	{codes(ledger.ReasonOtherRecipient), Advice{"The same invoice for another recipient", "Dismiss it if both IDs lead to one receiver. Release it if the first copy was misrouted, after comparing the bank accounts."}},
	{codes(ledger.ReasonOtherFlow), Advice{"The same document over another flow", "Dismiss it if both flows lead to one receiver, and release it otherwise. An engineer can end such reviews with the setting channels or separate_flows."}},
	{codes(ledger.ReasonOtherYear), Advice{"The same number, dated in another year", "Dismiss it if it is the same invoice with a new date. Release it if the partner has started its numbers anew."}},
	{codes(ledger.ReasonSameBody), Advice{"The same content in another envelope", "Ask the partner whether it meant a second payment, claim or other document. Release it if so, and dismiss it if it is a resend."}},
	{codes(ledger.ReasonEqualFile), Advice{"The same file again", "Release it if the partner meant to send the same content again, as with a daily order or a stock list, and dismiss it if it is a resend. " + answerOnce + answerWide + afterLoop}},
	{codes(Changed), Advice{"Same key or number, but the bytes differ", compareFirst}},
	{codes(ledger.ReasonAlias), Advice{"Known document number or transport ID, but the file differs", compareFirst}},
	{codes(ledger.ReasonNotComparable), Advice{"Possibly a mere resend: its first copy was checked under older rules", "A mere resend closes by itself soon after an activation of the rules. If it stays, open it to compare the two copies. " + compareFirst}},
	{codes(`hash\..*`), Advice{"Same key or number, different content", compareFirst}},
	{codes(ledger.ReasonAfterWindow), Advice{"The same ID or number, a whole window later", "Release it if the sender uses its IDs or numbers again, as for an hourly status, and dismiss it if it is a resend."}},
	{codes(ledger.ReasonLate), Advice{"Overtaken by a newer version", "The partner sent this change before the version that the receiver has now. Dismiss it if that version replaces or cancels it. A release makes it the last version."}},
	{codes(ledger.ReasonReverted), Advice{"Back to an earlier version", "Ask the partner which version counts. Release it if a change or a cancellation was taken back, and dismiss it if it is a late resend."}},
	{codes(ledger.ReasonRejected), Advice{"A version that the receiver has rejected", "Release it if the cause of the rejection is fixed. First check that the receiver has no later version, which it would replace."}},
	{codes(ledger.ReasonCorrection), Advice{"A new version of the document, or a rejected one again", "It was delivered, and needs no decision."}},
	{codes(ledger.ReasonFeedRepeats), Advice{"Held by an answer for its feed", "It needs no decision."}},
	{codes(ledger.ReasonRepeated), Advice{"A resend of an earlier version", "It needs no decision."}},
	{codes(`drift\..*`), Advice{"Same key or number, different content", "The flow's rule has decided it."}},
	{codes(`scope\.malformed`), Advice{"The message names no valid tenant and flow", "Correct the producer's record key and resend them. If the topic has only one tenant and flow, name them in topics.scopes and redrive these."}},
	{codes(`tenant\.missing`), Advice{"The message has no tenant where its topic's entry expects one", "Correct the producer and resend them, or correct tenant in topics.ids and redrive these."}},
	{codes(`scope\.tenant_mismatch`), Advice{"The tenant is not the raw topic's", "Send the messages to their tenant's topic, then dismiss these."}},
	{codes(`scope\.fed_by_api`), Advice{"The flow accepts only API registrations", "Set entry: both for the flow, then redrive these."}},
	{codes(`stage\.forwarded_id`), Advice{"A second stage has forwarded its input's ID", "Have the stage set dedup-key to its input's dedup-id. Have an administrator list its topic with dedup init TOPIC --id dedup-key, run dedup config activate and dedup topics separate TOPIC --own-ids, then redrive these."}},
	{codes(`flow\.unknown`), Advice{"No rule matches the flow", "Add a rule for the flow, then redrive these."}},
	{codes(`record\.too_large`), Advice{"The file is too large", "Raise topics.max_record_bytes and the topics' max.message.bytes, then redrive these."}},
	{codes(`file\.too_large`), Advice{"The file is too large for the hub", "The file is in the watcher's folder \"failed\". Ask the partner for smaller files, or have an administrator raise topics.max_record_bytes and the topics' max.message.bytes, and move the file back. Then dismiss these."}},
	{codes(`file\.unreadable`), Advice{"The folder watcher cannot read the file", "The file is in the watcher's folder \"failed\", with a note on the cause. Have an administrator correct that and move the file back, then dismiss these."}},
	{codes(`output\.rejected`), Advice{"The output topic refused its size or timestamp", "Have an administrator correct the topic's settings, then redrive these."}},
	{codes(`split\.rejected`), Advice{"The raw topic refused the file or one of its parts", "Give the raw topic the size and timestamp limits of its intake topic, then redrive these."}},
	{codes(`split\.incomplete`), Advice{"The batch's envelope shows that documents may be missing", "Ask the partner to resend it, then dismiss these. If it always miscounts, set lenient: true and redrive these."}},
	{codes(`split\.malformed`), Advice{"The batch has text that belongs to no complete message", askPartner}},
	{codes(`split\.secured`), Advice{"Splitting would break the batch's signature or attachment", "Have the gateway verify and remove it and send the batch again, then dismiss these." + orAsIs}},
	{codes(`split\.attachments`), Advice{"Several documents came with other files", "Redrive these. If that is refused, first have an administrator activate the latest key version, which splits such packages."}},
	{codes(`(container|idoc)\.multiple_documents|fatturapa\.multiple_invoices`), Advice{"Several documents in one file", "Redrive these, which splits them if the hub has the preset, the split stage and the latest key version. Have the gateway write to the intake topic. If the redrive is refused, a release as-is delivers the whole file unchecked."}},
	{codes(`container\.too_many_files`), Advice{"The package has too many files", "Ask the partner for packages of at most 10,000 files, then dismiss these." + orAsIs}},
	{codes(`payload\.archive`), Advice{"The file is packed in a format that the hub does not open", "Have it sent unpacked, or as ZIP or gzip, then dismiss these." + orAsIs}},
	{codes(`(zip|gzip|tar|mime|p7m)\.broken`), Advice{"The package is cut off or damaged", askPartner}},
	{codes(`split\..*`), Advice{"The batch is too large to split", "Ask the partner to send its documents in smaller files, then dismiss these." + orAsIs}},
	{codes(`.*\.multiple_interchanges`), Advice{"Several interchanges in one file", "Have an administrator turn on the splitting of batches, then redrive these."}},
	{codes(`ledger\.rejected`), Advice{"PostgreSQL refused one of its values", "The filter's log has the cause. Correct it, then redrive these."}},
	{codes(`header\.missing_key|headers\.missing|json\.pointer_not_found`), Advice{"The message has no ID where one is expected", "Have the producer send it again with its ID, then dismiss these. If the ID is in another place, have an administrator set that for the topic or flow, then redrive these."}},
	{codes(`key\.not_found`), Advice{"The message has no ID, and no format in which the flow finds one", "Have the producer send it again with its ID where its topic expects it (by default in the header dedup-key), then dismiss these. If the ID is in another place, have an administrator set that for the topic, and redrive these."}},
	{codes(`.*\.(unknown_root|missing_key|no_isa)`), Advice{"The flow cannot read this format", "Send a dedup-key header, or add an extractor to the flow and redrive these."}},
	{codes(`empty_payload`), Advice{"The file is empty", "If an upload has failed, ask the partner to resend it, and dismiss these. An empty file can also mean \"nothing today\". " + answerOnce}},
	{codes(`.*\.not_supported`), Advice{"The ledger's key version cannot read this format", "Activate the latest key version, then redrive these."}},
	{codes(`p7m\.compressed`), Advice{"The file is compressed by AS2", "Have an administrator activate the latest key version, which unpacks it, then redrive these. Or have the gateway unpack it and send it again."}},
	{codes(`payload\.zip`), Advice{"The ZIP holds no document that the flow knows", allFormats}},
	{codes(`payload\.(gzip|avro)`), Advice{"The payload is packed or binary", "Unpack it before producing it, send a dedup-key header, or add the content extractor and redrive these."}},
	{codes(`avro\..*|.*protobuf`), Advice{"The value cannot be decoded with its schema", "Check schema_registry.url and the producer's serializer, or take the key from a header. Then redrive these."}},
	{codes(`container\..*`), Advice{"The container is too large or too deeply nested to open", "Have it sent unpacked, then dismiss these." + orAsIs}},
	{codes(`.*\.(encrypted|detached)`), Advice{"The content is encrypted or not included", "Have the gateway decrypt it and send the content, then dismiss these." + orAsIs}},
	{codes(`pdf\.broken`), Advice{"The PDF is damaged, or written in a way that the hub cannot read", askPartner + orAsIs}},
	{codes(`pdf\.no_invoice`), Advice{"The PDF has no embedded invoice", allFormats}},
	{codes(`.*\.(unb_unterminated|isa_truncated|no_unz|no_iea)`), Advice{"An interchange ends before its trailer", "Ask the partner to resend the complete file, and dismiss these once it has arrived."}},
	{codes(`.*\.(.*truncated|no_end|no_trailer)`), Advice{"The file ends before its trailer", "Ask the partner to resend the complete file, and dismiss these once it has arrived."}},
	{codes(`.*\.(multiple_message_id|repeated_path|duplicate_member)`), Advice{"A field that identifies the message has several values", askPartner}},
	{codes(`document\.multiple_documents|pdf\.multiple_invoices`), Advice{"Several documents in a file that the hub cannot split", "Ask the partner to send each by itself, then dismiss these." + orAsIs}},
	{codes(`.*\.(multiple_.*|batch_unsupported)`), Advice{"Several messages in one record", "Split it into one record per message and send those, then dismiss these."}},
	{codes(`debezium\.no_position`), Advice{"The change names no place in a log, so it cannot be told from an earlier one", "Give the topic an ID that each change renews, such as record-key,/after/version, or set on_missing_key: pass to deliver every change. Then send these again."}},
	{codes(`header\.binary_key`), Advice{"The dedup-key is a binary number that trimming would change", "Have the producer write it as text, or have an administrator give the topic the ID header:NAME, which trims nothing. Then redrive these."}},
	{codes(`.*\.(missing|empty).*`), Advice{"A field that identifies the message is absent or blank", askPartner}},
	{codes(`.*\.(path_not_found|pointer_not_found|not_scalar)`), Advice{"A configured path has no usable value", changeRule}},
	{codes(`.*too_long`), Advice{"A field that identifies the message is too long", askPartner}},
	{codes(`.*_mismatch`), Advice{"Header and trailer have different control numbers", "Ask the partner to correct it. If it always misnumbers trailers, set lenient: true and redrive these."}},
	{codes(`.*\.encoding`), Advice{"The bytes are invalid in their encoding", askPartner}},
}

func codes(pattern string) *regexp.Regexp { return regexp.MustCompile(`^(` + pattern + `)$`) }

// Advise has an answer for every reason, also for one that a later release adds.
func Advise(reason string) Advice {
	for _, a := range advices {
		if a.codes.MatchString(reason) {
			return a.Advice
		}
	}
	return Advice{"The file is malformed or cannot be read", askPartner}
}

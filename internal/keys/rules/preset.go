package rules

import (
	"slices"
	"strings"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/doctype"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// The values of preset, and the default of channels.
const (
	PresetNone      = "none"
	PresetHub       = "hub"
	PresetAuto      = "auto" // see config.Config.FollowLedger
	DefaultChannels = "as2,as4,oftp2,sftp,peppol,rest"
)

// The values of formats.
const (
	FormatsAuto  = "auto"  // all on a new ledger, and otherwise what the ledger has
	FormatsAll   = "all"   // unknown files are delivered, and packages of several documents are split
	FormatsKnown = "known" // both are treated as before key version 6
)

// The names of the preset's entry in the key rules.
const (
	presetSetting   = "preset"
	channelsSetting = "channels"
	formatsSetting  = "formats"
)

// Preset says whether numbered documents are their own keys. The zero value keys them by their envelopes.
type Preset struct {
	Hub      bool
	Channels []string // the flows of a tenant that share those keys
	Separate []string // globs of the scopes that are compared with no other flow; no key depends on them
	Splits   bool     // the split stage runs
	Formats  string   // "" means FormatsAuto
	Types    []doctype.Declaration
}

// AllFormats reports whether the hub takes files of any format.
func (p Preset) AllFormats() bool { return p.Hub && p.Formats != FormatsKnown }

// Preset returns the one in use.
func (s *Set) Preset() Preset { return s.inUse().preset }

// Preset returns the one that made the rules.
func (m KeyRules) Preset() Preset {
	splits := len(m) > 0 && slices.Contains(m[len(m)-1].Set["message_level"], LevelMessage) // of the defaults
	p := Preset{Hub: slices.Contains(m.Outside(presetSetting), PresetHub), Channels: m.Outside(channelsSetting), Splits: splits}
	p.Types = m.types()
	if p.Hub && !slices.Contains(m.Outside(formatsSetting), FormatsAll) {
		p.Formats = FormatsKnown
	}
	return p
}

func (p Preset) keyRule() KeyRule {
	set := map[string][]string{presetSetting: {PresetHub}, channelsSetting: union(p.Channels, nil)}
	if p.AllFormats() {
		set[formatsSetting] = []string{FormatsAll}
	}
	return KeyRule{Path: presetSetting, At: "the configuration", Set: set}
}

// apply changes the built-in rules and the defaults, which are the last of them.
func (p Preset) apply(builtins []Rule) []Rule {
	if !p.Hub {
		return builtins
	}
	at := setting.Place{Name: "preset hub"}
	for i := range builtins {
		r := &builtins[i]
		if r.Aliases.Set { // for a batch that is not split
			r.Aliases = Setting[[]string]{append(slices.Clip(r.Aliases.Value), msgkey.Document), true, at}
		}
		if r.InvoiceDate.Set {
			r.InvoiceDate = Setting[string]{string(msgkey.InvoiceYear), true, at}
		}
		if r.MessageLevel.Set && p.Splits {
			r.MessageLevel = Setting[string]{LevelMessage, true, at}
		}
	}
	return builtins
}

// LedgerScopeOf returns where the filter keeps a primary key. Recovery knows no more than the flow and that key.
func (f *Flow) LedgerScopeOf(key string) string {
	d := f.Decide(key)
	if !f.ownKeys || d.Namespace != "" || !SharedByChannels(key) {
		return d.LedgerScope
	}
	if f.set.keyedNamespaces {
		if e := f.Decide(envelopeLike(key)); e.Namespace != "" {
			return e.LedgerScope
		}
	}
	return f.documents
}

// SharedByChannels reports whether a primary key is kept with its tenant's documents.
func SharedByChannels(key string) bool {
	return ledger.IsDocumentKey(key) || NamesBatch(key) || docalias.IsFile(key) || namesFlow(key)
}

// envelopeLike returns as much of a document's envelope as its key tells, for the globs on a partner.
func envelopeLike(key string) string {
	a, ok := docalias.Parse(key)
	switch {
	case !ok:
		return strings.Replace(key, SchemeInvoice+":", msgkey.UBL+":", 1)
	case strings.HasPrefix(a.Type, doctype.IDocInvoice+":"):
		return msgkey.IDoc + ":" + a.Sender + "/" + a.Recipient + "/INVOIC/"
	case doctype.IsName(a.Type) && a.Recipient == docalias.NoRecipient: // a declared type has no envelope
		return key
	case a.Type < "A":
		return msgkey.X12 + ":" + a.Sender + "/" + a.Recipient + "/"
	}
	return msgkey.EDIFACT + ":" + a.Sender + "/" + a.Recipient + "/"
}

// What the log and the doctor say of a hub for which ByEnvelopeAlone holds.
const (
	EnvelopeAlone = "numbered documents are filtered by their envelope alone: an invoice that is resent under a new control number, in another batch or on another channel passes twice"
	MoveToPreset  = "set preset: hub and topics.intake: 'intake.{raw}', run dedup topics ensure and dedup config activate, " +
		"restart the processes, and point the gateways to the intake topics (docs/operator/older-hubs.md#move-to-the-preset)"
)

// ByEnvelopeAlone reports whether a value holds numbered EDIFACT or X12 documents, and its flow does not read their numbers.
func (k Keyer) ByEnvelopeAlone(scope string, value []byte) bool {
	if _, err := topics.ParseScope(scope); err != nil {
		return false
	}
	f, known := k.set.Flow(scope)
	if !known || f.set.preset.Hub || slices.Contains(slices.Concat(f.Extractors, f.Aliases), msgkey.Document) || msgkey.Sniff(value) == msgkey.FormatXML {
		return false
	}
	chain, _ := msgkey.Options{Version: msgkey.CurrentVersion()}.NewChain(msgkey.Document) // it is valid
	_, code := chain.AsAlias().Extract(&msgkey.Message{Value: value})
	return code == ""
}

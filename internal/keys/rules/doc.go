// Package rules decides which extractor chain, window and namespace apply to a
// record of a tenant:flow.
//
// Rules are read in order, the user's before the built-in ones, and for each
// setting the first matching rule that sets it wins (as in ssh_config). Match
// is a glob on tenant:flow, key a glob on the extracted key: * is any text, ?
// one byte, {a,b} either; nothing else is special, and keys never contain
// those characters (message-keys: the encoding writes them as %XX).
//
// Set.Flow resolves the settings needed to extract a key from the scope alone. Flow.Decide
// resolves those that depend on the key (window, namespace, with_date, mode, payload, on_drift).
// Both run for every record, so they cache scopes, use no regular expressions and take
// time bounded by the key length.
//
// To read how a new hub keys a record, start at Keyer.Key and follow the key_ files. The check_
// files validate rules, the history_ files compare and store them across activations, and the
// older_ files find the rows that other rules have made:
//
//	Look-up               Needed after                          Ends when
//	keepHolding           a change of a hub's key rules         the replaced rules' keys have expired
//	addFormer             the move from key version 3           that version's keys have expired
//	linkUnsplit           a flow starts to be split             its unsplit keys have expired
//	linkWrapped           a key version opens more wrappers     the older version's keys have expired
//	CutApart              the move from key version 6           that version's keys have expired
//	EarlierAt             the move from key version 7           that version's keys have expired
//	lookUpUntyped         a type is added                       the keys from before it have expired
//	lookUpUntypedPackage  a type is added for a package's file  the keys from before it have expired
//	hasFormerType         a type is changed or removed          the replaced rules' keys have expired
//	passedWhole           the move from key version 5           the hub takes formats: all
//
// If only rules with key have changed, only the records that match them are looked up (older_partners.go).
// If a topic's entry in topics.ids has changed, only its records are (history_ids.go).
// README.md has the design notes.
package rules

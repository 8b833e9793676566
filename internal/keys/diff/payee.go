package diff

import (
	"regexp"
	"slices"
	"strings"
)

// This file knows the fields that say where money goes: accounts, banks, payees and their addresses.

// bankName matches XML elements and JSON members, and the parties that readEDI makes of X12.
var bankName = regexp.MustCompile(strings.Join([]string{
	// By word, as in payee_iban or remitToAddress.
	`(?i:(^|[^a-z])(iban|bban|aba|bic|swift|bsb|bank|giro|clabe|ifsc|payee|beneficiary|(remit|pay).?to)([^a-z]|$))`,
	`(^|[^a-zA-Z])(iban|bic|swift|bank|giro|payee|beneficiary|remitTo|payTo)[A-Z]`,
	`(Iban|IBAN|Bic|BIC|Swift|SWIFT|Bank|Giro|Payee|Beneficiary|RemitTo|PayTo)([^a-z]|$)`,
	`(?i:bank.?(account|code|detail)|(account|acct).?(number|n[or]$|holder)|routing.?(number|no$)|sort.?code|(bank|plus|post)giro|remit(tance)?.?address)`,
	`(?i:^creditor(.?(name|account|address))?$|^payment.?(url|link)$)`,
	`(?i:Financial(Account|Institution))|^(CreditAccount|FinancingParty)$`,          // UBL, CII
	`^((Cdtr|Dbtr)(Acct|Agt|AgtAcct)|(Ultmt)?Cdtr|IntrmyAgt\d(Acct)?|DlvrTo)$`,      // ISO 20022
	`^(ABI|CAB|IstitutoFinanziario|Beneficiario|CodUfficioPostale|.*Quietanzante)$`, // FatturaPA
	`^(RachunekBankowy.*|NrRB.*|LinkDoPlatnosci)$`,                                  // KSeF
	`^(Seller|Epi)AccountID$`, // Finvoice
	`^(E1EDK28|E1IDB02)$`,     // IDoc
	`^` + partyPrefix + `(BK|RB|RI|RE|PE|BE|85|87)$`,
}, "|"))

// paymentName matches the parents below which a bare "account" is no ledger or customer account.
var paymentName = regexp.MustCompile(`(?i)^(pay|remit|settlement)`)

// bankRoles are elements that count only in some roles: the child that names the role, then those roles.
var bankRoles = map[string][]string{
	"IdReference": {"domain", "accountID", "accountName", "bankAccountID", "bankRoutingID", "bankNationalID", "bankBranchID", "abaRoutingNumber", "ibanID", "swiftID", "isoBicID"}, // cXML
	"Contact":     {"role", "remitTo", "payee", "receivingBank", "wireReceivingBank", "receivingCorrespondentBank"},
	"Podmiot3":    {"Rola", "1"}, // KSeF's factor
	"E1EDKA1":     {"PARVW", "BK", "BE"},
	"E1IDKA1":     {"PARVW", "BK", "BE"},
}

// bankRecord matches those IDoc segments as lines of a flat file, whose data starts in column 64.
var bankRecord = regexp.MustCompile(`^E[12](EDK28|IDB02|(ED|ID)KA1.{56}(BK|BE))`)

// bankSegment matches EDIFACT's accounts and payees, and the references to accounts of both standards.
var bankSegment = regexp.MustCompile(`^(FII(\+.*)?|NAD\+(PE|RE|BE|DL|RB|RH|BF|BK|I1|I2)|RFF\+(ADE|PB|PY|RR|RT)|(REF|N9)\*(01|02|PB|PY|RR|RT))$`)

// bankElements are those of X12's BPR that name the two accounts.
var bankElements = strings.Fields("6 7 8 9 12 13 14 15")

// payeeName matches those of the fields that name a party rather than its account.
var payeeName = regexp.MustCompile(`^(Payee(Trade)?Party|(Ultmt)?Cdtr|Contact|Podmiot3|NAD\+.*|` + partyPrefix + `.*)$`)

// standard matches the XML formats whose fields for accounts are all listed above.
var standard = regexp.MustCompile(`urn:oasis:names:specification:ubl|urn:un:unece:uncefact|urn:iso:std:iso:20022|crd\.gov\.pl|[<:](FatturaElettronica|cXML|Finvoice|EDI_DC40)\b`)

// showsAccounts reports whether a document's accounts were read, or its standard shows that it has none.
func (t *tree) showsAccounts(text string) bool {
	switch t.syntax {
	case asLines:
		return strings.HasPrefix(text, "EDI_DC40")
	case asNACHA:
		return false
	case asXML, asJSON:
		return t.syntax == asXML && standard.MatchString(text) || len(step{node: &t.root}.addAccounts(map[string]bool{})) > 0
	default:
		return true
	}
}

// below returns the step to a child, which knows whether it says where money goes.
func (s step) below(child step) step {
	switch {
	case s.bank || child.bank:
		child.bank = true
	case child.kind == segment:
		child.bank = bankSegment.MatchString(child.name)
	case s.kind == segment:
		child.bank = s.name == "BPR" && slices.Contains(bankElements, child.name)
	default:
		child.bank = child.isBank() || strings.EqualFold(child.name, "account") && paymentName.MatchString(s.name)
	}
	return child
}

func (n *node) isBank() bool {
	return n.declared || n.hasBankRole() || len(n.name) <= maxName && bankName.MatchString(n.name)
}

func (n *node) hasBankRole() bool {
	if n.name == lineName {
		return bankRecord.MatchString(n.value)
	}
	role := bankRoles[n.name]
	return role != nil && slices.ContainsFunc(n.children, func(c *node) bool { return c.name == role[0] && slices.Contains(role[1:], c.value) })
}

// addAccounts adds the values at and below a step that say where money goes.
func (s step) addAccounts(all map[string]bool) map[string]bool {
	if s.bank || len(accountsIn(s.value)) > 0 {
		all[s.value] = true
	}
	for _, n := range s.children {
		s.below(step{node: n}).addAccounts(all)
	}
	return all
}

// movesAccount reports whether a move can give an account to another party. A segment or a line
// belongs to what precedes it. A message, a party or an element takes its meaning along.
func (s step) movesAccount() bool {
	return !s.isGroup() && !strings.HasPrefix(s.name, "NAD") && len(s.addAccounts(map[string]bool{})) > 0
}

// compact undoes the ways to write one account.
func compact(text string) string { return strings.ToUpper(strings.ReplaceAll(text, " ", "")) }

// redirects reports whether a change of the field at c.path can send money elsewhere.
func (c *comparison) redirects(before, after string) bool {
	switch at, message := c.path[len(c.path)-1], c.path[0]; {
	case before != "" && compact(before) == compact(after), !at.bank && slices.Equal(accountsIn(before), accountsIn(after)):
		return false
	case at.alone && at.kind == attribute && at.name == "schemeID":
		return false
	case at.alone && !at.bank, // a note may have moved to another field
		message.alone && message.kind == loop && message.name == messageLoop: // a batch has lost or gained it
		return after != "" && !c.accounts()[after]
	}
	return true
}

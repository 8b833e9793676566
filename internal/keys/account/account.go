// Package account finds bank accounts in text. Stored hashes depend on what it finds, so a change
// needs a new key version.
package account

import (
	"regexp"
	"strings"
)

// The lengths of an IBAN.
const (
	MinIBAN = 15
	maxIBAN = 34
)

// ibanCountries keep other numbers, of which one in 97 has a right checksum, from raising an alarm.
const ibanCountries = "AD AE AL AT AZ BA BE BG BH BI BR BY CH CR CY CZ DE DJ DK DO EE EG ES FI FK FO FR GB GE GI GL GR GT HN HR HU IE IL IQ IS IT " +
	"JO KW KZ LB LC LI LT LU LV LY MC MD ME MK MN MR MT MU NI NL NO OM PK PL PS PT QA RO RS RU SA SC SD SE SI SK SM SO ST SV TL TN TR UA VA VG XK YE"

// IBANs finds the IBANs with a right checksum in a text, also those written in groups or in lower case.
func IBANs(text string) (all []string) {
	for i := 0; i+MinIBAN <= len(text); i++ {
		startsWord := i == 0 || !isLetter(text[i-1]) && !isDigit(text[i-1]) || strings.HasSuffix(text[:i], "IBAN")
		if startsWord && isLetter(text[i]) && isLetter(text[i+1]) && isDigit(text[i+2]) && isDigit(text[i+3]) {
			if iban := ibanAt(text[i:]); iban != "" && strings.Contains(ibanCountries, iban[:2]) {
				all = append(all, iban)
			}
		}
	}
	return all
}

// ibanAt returns the shortest IBAN that starts a text and ends with a word.
func ibanAt(text string) string {
	var iban []byte
	for i := 0; i <= len(text) && len(iban) <= maxIBAN; i++ {
		if i < len(text) && (isLetter(text[i]) || isDigit(text[i])) {
			iban = append(iban, text[i])
			continue
		}
		// Mixed case is an attachment in base64.
		if s := string(iban); len(s) >= MinIBAN && (s == strings.ToUpper(s) || s == strings.ToLower(s)) && remainder(s[4:]+s[:4]) == 1 {
			return strings.ToUpper(s)
		}
		if i+1 >= len(text) || text[i] != ' ' && text[i] != '-' || len(iban)%4 != 0 || text[i+1] == text[i] {
			break
		}
	}
	return ""
}

// remainder is the check of ISO 7064, mod 97-10.
func remainder(text string) (r int) {
	for _, c := range []byte(strings.ToUpper(text)) {
		if isDigit(c) {
			r = (r*10 + int(c-'0')) % 97
		} else {
			r = (r*100 + int(c-'A') + 10) % 97
		}
	}
	return r
}

func isLetter(c byte) bool { return 'a' <= c|0x20 && c|0x20 <= 'z' }
func isDigit(c byte) bool  { return '0' <= c && c <= '9' }

var labelled = regexp.MustCompile(`(?i)(?:\b(?:account|acct|a/c|routing|aba|sort code|remit to|kto|compte|conto|cuenta)\b|konto|rekening|giro\b)\D{0,16}(\d[\d -]{4,30}\d)`)

// Labelled finds the numbers that a text calls an account, as they are written.
func Labelled(text string) (all []string) {
	for _, match := range labelled.FindAllStringSubmatch(text, -1) {
		all = append(all, match[1])
	}
	return all
}

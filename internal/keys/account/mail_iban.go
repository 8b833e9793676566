package account

import (
	"strconv"
	"strings"
)

// ibanRegistry gives each country the length of its IBANs.
const ibanRegistry = "AD24 AE23 AL28 AT20 AZ28 BA20 BE16 BG22 BH22 BI27 BR29 BY28 CH21 CR22 CY28 CZ24 DE22 DJ27 DK18 DO28 EE20 EG29 ES24 " +
	"FI18 FK18 FO18 FR27 GB22 GE22 GI23 GL18 GR27 GT28 HN28 HR21 HU28 IE22 IL23 IQ23 IS26 IT27 JO30 KW30 KZ20 LB28 LC32 LI21 LT20 LU20 " +
	"LV21 LY25 MC27 MD24 ME22 MK19 MN20 MR27 MT31 MU30 NI28 NL18 NO15 OM23 PK24 PL28 PS29 PT25 QA29 RO24 RS22 RU33 SA24 SC31 SD18 SE24 " +
	"SI19 SK24 SM27 SO23 ST25 SV28 TL23 TN24 TR26 UA29 VA22 VG24 XK20 YE30"

// typedIBANs finds IBANs in groups of any size, because people keep the groups of their national
// account numbers. Poles also leave out the country.
func typedIBANs(text string) (all []string) {
	text = strings.ToUpper(text)
	for i := 0; i+MinIBAN <= len(text); i++ {
		startsWord := i == 0 || !isAlphanumeric(text[i-1]) || strings.HasSuffix(text[:i], "IBAN")
		if !startsWord || !isAlphanumeric(text[i]) {
			continue
		}

		country, rest := text[i:i+2], text[i+2:]
		if isDigit(text[i]) {
			if followsDigits(text[:i]) {
				continue
			}
			country, rest = "PL", text[i:]
		}
		if iban := typedIBAN(country, rest); iban != "" {
			all = append(all, iban)
		}
	}
	return all
}

// followsDigits reports whether a number after the text would continue another, as in a row of figures.
func followsDigits(before string) bool {
	before = strings.TrimRight(before, groupSeparators)
	return before != "" && isDigit(before[len(before)-1])
}

const groupSeparators = " -."

// typedIBAN returns the IBAN whose check digits start a text, or "".
func typedIBAN(country, text string) string {
	text = strings.TrimLeft(text, groupSeparators)
	if len(text) < 2 || !isDigit(text[0]) || !isDigit(text[1]) {
		return ""
	}

	iban := country + ungrouped(text, ibanLength(country)-len(country))
	if len(iban) < MinIBAN || remainder(iban[4:]+iban[:4]) != 1 {
		return ""
	}

	letters := 0
	for _, c := range []byte(iban[len(country):]) {
		if isLetter(c) {
			letters++
		}
	}
	if letters > len(iban)/2 || country == "PL" && letters > 0 { // a sentence such as "be 30 days late with"
		return ""
	}
	return iban
}

// ibanLength returns 0 for an unknown country.
func ibanLength(country string) int {
	at := strings.Index(ibanRegistry, country)
	if at < 0 || !isLetter(country[0]) || !isLetter(country[1]) {
		return 0
	}
	length, _ := strconv.Atoi(ibanRegistry[at+2 : at+4]) // the table is well formed
	return length
}

// ungrouped returns the first n letters and digits of a text, or "" unless a word ends with them.
func ungrouped(text string, n int) string {
	const widestGap = len(" - ")

	var found []byte
	at := 0
	for gap := 0; at < len(text) && len(found) < n; at++ {
		switch c := text[at]; {
		case isAlphanumeric(c):
			found = append(found, c)
			gap = 0
		case gap < widestGap && strings.IndexByte(groupSeparators, c) >= 0:
			gap++
		default:
			return ""
		}
	}

	if len(found) < n || at < len(text) && isAlphanumeric(text[at]) {
		return ""
	}
	return string(found)
}

func isAlphanumeric(c byte) bool { return isLetter(c) || isDigit(c) }

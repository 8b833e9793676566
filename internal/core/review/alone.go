package review

import "dedupledger/client"

// OnlyAlone reports whether an item with this caution code stays open in every release of several.
func OnlyAlone(caution string) bool {
	return caution == client.CautionPayment || caution == client.CautionOtherFlow || caution == client.CautionOtherYear
}

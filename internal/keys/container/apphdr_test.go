package container

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/testwrap"
)

func inAppHdrEnvelopes(message string) []string {
	return []string{
		testwrap.AppHdr(1, message),
		`<?xml version="1.0"?><Envelope xmlns="urn:swift:xsd:envelope"> <h:AppHdr xmlns:h="urn:h"/> ` + message + "</Envelope>\n",
		`<s:DataPDU xmlns:s="urn:s"><s:Revision>2</s:Revision><s:Header>1</s:Header><s:Body><AppHdr/>` + message + "</s:Body></s:DataPDU>",
		"<Xchg><PyldDesc/><Pyld>" + testwrap.AppHdr(1, message) + "</Pyld></Xchg>",
		"<Message><Header><AppHdr/></Header><Body>" + message + "</Body></Message>",
	}
}

func TestAPaymentIsFoundBehindItsAppHdr(t *testing.T) {
	t.Parallel()
	pain := testwrap.Pain(1, "A")
	for _, file := range inAppHdrEnvelopes(pain) {
		require.Equal(t, [][]byte{[]byte(pain)}, contentsIn(file).Files, file)
		require.NotNil(t, contentsIn(file).Document, file)
		require.Nil(t, contentsIn(file[:len(file)-3]).Document, file)

		parts, _ := partsIn(testwrap.ZIP(1, file, invoice))
		require.Equal(t, []string{file, invoice}, parts)
	}

	for _, file := range inAppHdrEnvelopes(strings.Replace(pain, "pain.001", "seev.031", 1)) {
		require.Empty(t, contentsIn(file).Wrappers, file)
	}
	require.Contains(t, contentsIn(testwrap.AppHdr(1, pain+"<Note>urgent</Note>")).Files, []byte("<Note>urgent</Note>"))
}

func TestEachPaymentOfAnEnvelopeKeepsItsAppHdr(t *testing.T) {
	t.Parallel()
	first, second := testwrap.Pain(1, "A"), testwrap.Pain(2, "B")
	parts, code := partsIn(testwrap.AppHdr(1, first, second))
	require.Empty(t, code)
	require.Equal(t, []string{testwrap.AppHdr(1, first), testwrap.AppHdr(1, second)}, parts)
}

func FuzzAppHdr(f *testing.F) {
	for _, seed := range inAppHdrEnvelopes(testwrap.Pain(1, "A") + "<AppHdr/>" + testwrap.Pain(2, "B")) {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, file string) {
		require.NotEmpty(t, contentsIn(file).Files)
		parts, _ := partsIn(file)
		require.NotContains(t, parts, "")
	})
}

package rules_test

import (
	"archive/tar"
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/dev/testwrap"
	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

// tarWithLink has an invoice in each folder, and one attachment that is linked into all but the first.
func tarWithLink(t *testing.T, folders ...string) []byte {
	t.Helper()
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	add := func(name, content string) {
		require.NoError(t, w.WriteHeader(&tar.Header{Name: name, Size: int64(len(content))}))
		_, err := w.Write([]byte(content))
		require.NoError(t, err)
	}
	add("a/terms.txt", "Payable in 30 days")
	require.NoError(t, w.WriteHeader(&tar.Header{Name: "b/terms.txt", Typeflag: tar.TypeLink, Linkname: "a/terms.txt"}))
	for i, folder := range folders {
		add(folder+"/invoice.xml", testwrap.Invoice(i+1, "111"))
	}
	require.NoError(t, w.Close())
	return out.Bytes()
}

func TestEachInvoiceGetsItsHardLinkedAttachment(t *testing.T) {
	t.Parallel()
	set, err := rules.Preset{Hub: true, Splits: true}.New(nil, true)
	require.NoError(t, err)

	for version, want := range map[msgkey.Version]int{msgkey.Version8: 0, msgkey.Version9: 1} {
		flow, _ := set.At(version).Flow("acme:sftp")
		parts := flow.Cut(tarWithLink(t, "a", "b"), nil)
		require.Equal(t, 2, parts.Len())
		require.Len(t, parts.Attached(0), 1)
		require.Len(t, parts.Attached(1), want, "key version %d", version)
	}

	keyed := rules.NewKeyer(set).Key(topics.Scope{Tenant: "acme", Flow: "sftp"}, tarWithLink(t, "a"), nil)
	require.Subset(t, keyed.KeyGlobs, []string{rules.ChangedByVersion8, rules.ChangedByVersion9}, "it is looked up under older versions")
}

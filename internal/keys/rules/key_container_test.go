package rules

import (
	"bytes"
	"compress/gzip"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
	"dedupledger/topics"
)

func TestContainersOpenFromVersion3(t *testing.T) {
	t.Parallel()
	const bare = "UNB+UNOC:3+A+B+261102:0930+1'UNH+1+INVOIC:D:96A:UN'BGM+380+42+9'DTM+137:20261102:102'UNT+4+1'UNZ+1+1'"
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	_, err := z.Write([]byte(bare))
	require.NoError(t, err)
	require.NoError(t, z.Close())
	set, scope := newSet(t, true, "match=a:b hash=body aliases=[document]"), topics.Scope{Tenant: "a", Flow: "b"}

	want := set.At(msgkey.Version3).key(scope, []byte(bare), nil)
	require.Len(t, want.Aliases, 1)
	require.Equal(t, "body/1", want.HashMode)
	require.Equal(t, want, set.At(msgkey.Version3).key(scope, packed.Bytes(), nil))
	require.Equal(t, string(msgkey.PayloadGzip), set.At(msgkey.Version2).key(scope, packed.Bytes(), nil).Code)
}

func TestJCSChangesItsFormWithTheKeyVersion(t *testing.T) {
	t.Parallel()
	set := newSet(t, true, "match=a:b hash=jcs extractors=[content]")
	for v, want := range map[msgkey.Version]string{msgkey.Version2: "jcs/1", msgkey.Version3: "jcs/2"} {
		require.Equal(t, want, set.At(v).key(topics.Scope{Tenant: "a", Flow: "b"}, []byte(`{"amount":1}`), nil).HashMode)
	}
}

package send

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestASubfolderNamesTheSender(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ template, path, want string }{
		{"{1}", "in/globex/upload/a.csv", "globex"},
		{"{2} of {1}", "./in/acme/Müller & Co/a.csv", "Müller & Co of acme"},
		{"{1}", "/srv/more/{2}/x/a.csv", "{2}"},
		{"{1}", "in/a.csv", ""},
		{"{1}", "inbox/globex/a.csv", ""},
		{"globex", "a.csv", "globex"},
		{"", "in/globex/a.csv", ""},
	} {
		o := &Options{Sender: c.template, Folders: []string{"./in/", "/srv/more"}}
		require.NoError(t, CheckSender(c.template))
		require.Equal(t, c.want, o.senderOf(c.path), c)
	}
	for _, mistyped := range []string{"{0}", "{10}", "{1", "{sender}"} {
		require.ErrorContains(t, CheckSender(mistyped), "{1} to {9}")
	}
}

package doctype

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEachGuessShowsSampleValues(t *testing.T) {
	t.Parallel()
	bill := func(number string) *Outline {
		return OutlineOf(fmt.Appendf(nil, `{"seller": "Müller", "no": "%s", "day": "2026-11-02"}`, number))
	}
	o := bill("R-1")
	for _, number := range []string{"R-1", `\u001b[2J\nclass: state`, strings.Repeat("ä", 500), "R-4"} {
		o.Add(bill(number))
	}

	suggested := o.Suggest("bill")
	require.Regexp(t, `issuer: /seller +#.*"Müller".* 5 files\n`, suggested)
	require.Regexp(t, `number: /no +#[^"]*"R-1", "\\x1b\[2J class: state", "ä{40}…"\n`, suggested)
	require.Regexp(t, `date: /day +#.*"2026-11-02"`, suggested)
	require.Equal(t, "/no", catalogOf(t, suggested).Named("bill").Value("number"))
}

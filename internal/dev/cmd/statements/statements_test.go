package main

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRules(t *testing.T) {
	t.Parallel()
	for statement, advice := range map[string]string{
		"a, b := 1, 2":                            unrelatedAdvice,
		"s.a, s.b = x, y":                         unrelatedAdvice,
		"a, b, c = x, y, true":                    unrelatedAdvice,
		"if s.a, err = f(); err != nil {}":        fieldAdvice,
		"if s.all[i] = f(); done {}":              fieldAdvice,
		"a, err := f()":                           "",
		"s[i], s[j] = s[j], s[i]":                 "",
		"best, found = x, true":                   "",
		"for i, j := 0, 9; i < j; i, j = 1, 2 {}": "",
		"if a, err = f(); err != nil {}":          "",
	} {
		found, err := findings("x.go", []byte("package x\nfunc _() {\n"+statement+"\n}"))
		require.NoError(t, err)

		if advice == "" {
			require.Empty(t, found, statement)
		} else {
			require.Equal(t, []finding{{3, advice}}, found, statement)
		}
	}
}

func TestOnlyAddedLinesCount(t *testing.T) {
	t.Parallel()
	changed := addedLines(`--- old.go
+++ /dev/null
@@ -1 +0,0 @@
-a, b := 1, 2
--- new.go
+++ new.go
@@ -6,0 +7,2 @@ func f() {
+	a, b := 1, 2
+	c, d := 3, 4
`)

	require.Len(t, changed, 1)
	require.False(t, changed["new.go"].has(6), "unchanged")
	require.False(t, changed["new.go"].has(7), "moved from another file")
	require.True(t, changed["new.go"].has(8))
}

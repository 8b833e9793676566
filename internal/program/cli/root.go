package cli

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// Formats of -o.
const (
	outputTable = "table"
	outputJSON  = "json"
	outputLines = "jsonl"
	outputCSV   = "csv"
)

// Command annotations: the help section, the services used and the output formats.
const (
	heading   = "heading"
	opens     = "opens"
	formats   = "formats" // values of -o, if not table and json
	underRun  = "Run"
	underAsk  = "Query"
	underAct  = "Intervene"
	underKeep = "Maintain"
	underAlso = "Other"
	opensAll  = "[S]"
	opensNone = "[L]"

	opensServer = "[H]"
)

// newCommands lists the top-level commands in the order of the help.
func newCommands(p *program) []*cobra.Command {
	return []*cobra.Command{
		newTry(p),
		newInit(p),
		newRun(p),
		newSend(p),
		newServe(p),
		newOutbox(p),
		newMigrate(p),
		newTopics(p),
		newDoctor(p),
		newConfig(p),
		newToken(p),
		newHealthcheck(p),
		newKey(p),
		newSplit(p),
		newCheck(p),
		newStatus(p),
		newSearch(p),
		newExplain(p),
		newDiff(p),
		newReview(p),
		newFeeds(p),
		newReport(p),
		newActions(p),
		newRelease(p),
		newReject(p),
		newReopen(p),
		newRedrive(p),
		newReplay(p),
		newDismiss(p),
		newSkip(p),
		newImport(p),
		newMonths(p),
		newArchive(p),
		newTenant(p),
		newCopy(p),
		newWarm(p),
		newRepair(p),
		newDemo(p),
		newCompletion(p),
		newVersion(p),
	}
}

func newRoot(p *program) *cobra.Command {
	root := &cobra.Command{
		Use:               "dedup [global flags] COMMAND [flags] [arguments]",
		Short:             "Kafka duplicate filter and message ledger",
		Args:              noArguments,
		RunE:              p.withoutCommand,
		SilenceErrors:     true,
		SilenceUsage:      true,
		CompletionOptions: cobra.CompletionOptions{DisableDefaultCmd: true},
	}
	flags := root.PersistentFlags()
	flags.SortFlags = false
	flags.StringVarP(&p.configFile, "config", "c", "", "configuration `FILE` (DEDUP_CONFIG); the default is ./dedup.yaml, if it exists")
	flags.StringVar(&p.server, "server", "", "`URL` of the API for commands marked [H] (DEDUP_SERVER; default: the configuration's http.listen, or "+standardServer+")")
	flags.StringVar(&p.tokenFile, "token-file", "", "`FILE` containing the API token (DEDUP_TOKEN_FILE)")
	flags.StringVarP(&p.output, "output", "o", outputTable, "output `FORMAT`: table or json; [H] commands and send also take jsonl and csv, try on files csv, and explain html; topics tail takes table or jsonl")
	flags.BoolVarP(&p.quiet, "quiet", "q", false, "print only warnings and errors to stderr")
	flags.BoolVarP(&p.verbose, "verbose", "v", false, "log at debug level")
	flags.BoolP("help", "h", false, "show a command's description, flags and examples")
	root.Flags().BoolVar(&p.showVersion, "version", false, "print the version")
	root.Flags().Bool(helpAll, false, "describe every command")
	root.SetFlagErrorFunc(usage)
	root.PersistentPreRunE = func(c *cobra.Command, _ []string) error {
		if can := formatsOf(c); !slices.Contains(can, p.output) {
			return usage(c, fmt.Errorf("--output %q: write %s", p.output, strings.Join(can, " or ")))
		}
		return nil
	}
	_ = root.RegisterFlagCompletionFunc("output", func(c *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
		return formatsOf(c), cobra.ShellCompDirectiveNoFileComp
	}) // fails only for an undefined flag
	commands := newCommands(p)
	root.AddCommand(commands...)
	plain := root.HelpFunc()
	root.SetHelpFunc(func(c *cobra.Command, args []string) {
		if c == root {
			_ = writeHelp(c.OutOrStdout(), root, commands)
			return
		}
		plain(c, args)
	})
	return root
}

// formatsOf returns the values of -o that a command accepts.
func formatsOf(c *cobra.Command) []string {
	if own := c.Annotations[formats]; own != "" {
		return strings.Fields(own)
	}
	if c.Annotations[opens] == opensServer {
		return []string{outputTable, outputJSON, outputLines, outputCSV}
	}
	return []string{outputTable, outputJSON}
}

// usage marks err as a usage error, which exits with code 2.
func usage(c *cobra.Command, err error) error { return &usageError{command: c.CommandPath(), err: err} }

// arguments makes a wrong number of arguments a usage error.
func arguments(check cobra.PositionalArgs) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		if err := check(c, args); err != nil {
			return usage(c, err)
		}
		return nil
	}
}

// noArguments rejects an unknown subcommand and suggests similar names.
func noArguments(c *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	const maxDistance = 2 // edit distance
	c.SuggestionsMinimumDistance = maxDistance
	text := fmt.Sprintf("unknown command %q", args[0])
	if near := c.SuggestionsFor(args[0]); len(near) > 0 {
		text += "; did you mean " + strings.Join(near, " or ") + "?"
	}
	return usage(c, errors.New(text))
}

// withoutCommand handles `dedup`, `dedup --help-all` and `dedup --version`.
func (p *program) withoutCommand(c *cobra.Command, args []string) error {
	if c.Flags().Changed(helpAll) {
		return c.Help()
	}
	if !p.showVersion {
		return needsCommand(c, args)
	}
	_, err := fmt.Fprintf(p.stdout, "dedup %s\n", p.version)
	return err
}

// withSubcommands completes a command that does nothing by itself.
func withSubcommands(c *cobra.Command, subcommands ...*cobra.Command) *cobra.Command {
	c.Args, c.RunE, c.DisableFlagsInUseLine = noArguments, needsCommand, true
	c.AddCommand(subcommands...)
	return c
}

// needsCommand reports a missing subcommand.
func needsCommand(c *cobra.Command, _ []string) error {
	var names []string
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() {
			names = append(names, sub.Name())
		}
	}
	return usage(c, errors.New("missing command; use one of "+strings.Join(names, ", ")))
}

const helpTail = `
[S] connects to Kafka, Redis or PostgreSQL; configure it with --config or environment variables
    (DEDUP_KAFKA_BROKERS, ...). If these lack a required setting, it reads ./dedup.yaml.
    'try' needs no service and no configuration for files or a folder.
[H] calls the HTTP API of 'dedup run' or 'dedup serve' at --server, or else at http.listen of the
    configuration (--config, DEDUP_CONFIG or ./dedup.yaml).
[L] runs locally and needs no service.

Data goes to stdout, everything else to stderr.
Exit codes: 0 success, 1 failure, 2 invalid usage or configuration.
With 'check --exit-code': 0 NEW, 3 SEEN, 4 DRIFT.
'dedup COMMAND --help' shows a command's flags and examples.
`

// sectionNotes holds the notes printed after help section titles.
var sectionNotes = map[string]string{underAct: " (audited and safe to repeat; give --reason, preview with --dry-run)"}

// helpAll is the flag for the second level of the help.
const helpAll = "help-all"

// everyday lists the commands that the help leads with.
func everyday() []string {
	return []string{"try", "init", "run", "send", "doctor", "status", "search", "explain", "review", "diff", "release", "dismiss", "redrive", "report"}
}

// writeHelp prints the top-level help. It describes the everyday commands and names the others
// by purpose, or with --help-all describes them all.
func writeHelp(w io.Writer, root *cobra.Command, commands []*cobra.Command) error {
	var b strings.Builder
	describe := func(c *cobra.Command) { fmt.Fprintf(&b, "  %-11s %-64s %s\n", c.Name(), c.Short, c.Annotations[opens]) }
	all := root.Flags().Changed(helpAll)
	fmt.Fprintf(&b, "dedup - %s\n\nUsage: %s\n", root.Short, root.Use)
	if !all {
		b.WriteString("\nEveryday commands\n")
		for _, name := range everyday() {
			describe(commands[slices.IndexFunc(commands, func(c *cobra.Command) bool { return c.Name() == name })])
		}
		b.WriteString("\nMore commands; 'dedup --help-all' describes them\n")
	}
	for _, group := range []string{underRun, underAsk, underAct, underKeep, underAlso} {
		if all {
			fmt.Fprintf(&b, "\n%s\n", group+sectionNotes[group])
		}
		var others []string
		for _, c := range commands {
			switch {
			case c.Annotations[heading] != group:
			case all:
				describe(c)
			case !slices.Contains(everyday(), c.Name()):
				others = append(others, c.Name())
			}
		}
		if len(others) > 0 {
			fmt.Fprintf(&b, "  %-11s %s\n", group+":", strings.Join(others, ", "))
		}
	}
	fmt.Fprintf(&b, "\nGlobal flags\n%s", root.PersistentFlags().FlagUsages())
	fmt.Fprintf(&b, "      --help-all               describe every command\n      --version                print the version\n%s", helpTail)
	_, err := io.WriteString(w, b.String())
	return err
}

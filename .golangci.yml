# golangci-lint v2. Every linter, rule or check that is switched off says why.
# A //nolint names its linter and its reason (nolintlint).
version: "2"

run:
  timeout: 0s # none: .ci/run lints at the lowest priority, so it may end only after the tests
  tests: true
  build-tags: [docker, faultpoints, long, releases, schemathesis, tools]
  modules-download-mode: readonly
  allow-parallel-runners: true

linters:
  default: standard # errcheck, govet, ineffassign, staticcheck, unused
  enable:
    - bodyclose
    - containedctx
    # contextcheck stays off: it calls it a fault that work outlives the context
    # that stops it, and that is how a batch in hand is finished (two contexts).
    # containedctx, fatcontext and noctx watch the rest.
    - depguard
    - durationcheck
    - errorlint
    - exhaustive
    - fatcontext
    - forbidigo
    - gocritic
    - godot
    - gosec
    - misspell
    - modernize
    - nilerr
    - noctx
    - nolintlint
    - revive
    - rowserrcheck
    - sloglint
    - sqlclosecheck
    - testifylint
    - unconvert
    - unparam
    - usetesting

  settings:
    # The import rules between packages are in internal/dev/repocheck, which also sees indirect imports.
    depguard:
      rules:
        everywhere:
          files: ["$all"]
          deny:
            - {pkg: github.com/stretchr/testify/assert, desc: "a failed check ends the test: use testify/require"}
            - {pkg: github.com/stretchr/testify/suite, desc: "tests are functions"}
            - {pkg: github.com/stretchr/testify/mock, desc: "use a small fake beside the test"}
            - {pkg: "log$", desc: "log/slog is the only logger"}
            - {pkg: gopkg.in/yaml.v3, desc: "use go.yaml.in/yaml/v3"}
        product:
          files: ["!$test", "!**/internal/dev/ledgertest/**", "!**/integration/**"]
          deny:
            - {pkg: testing, desc: "the product carries no test code"}
            - {pkg: github.com/stretchr/testify, desc: "the product carries no test code"}
            - {pkg: go.uber.org/goleak, desc: "the product carries no test code"}
            - {pkg: dedupledger/internal/dev/ledgertest, desc: "for tests only"}
            - {pkg: dedupledger/integration, desc: "for tests only"}

    errcheck:
      exclude-functions:
        # A failed print to the terminal leaves nobody to tell.
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln

    exhaustive:
      # A switch with a default has thought of the rest.
      default-signifies-exhaustive: true

    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^time\.Sleep$
          msg: await the event; a test that sleeps is slow, flaky or both
        - pattern: ^fmt\.Print(|f|ln)$
          msg: data is written to an injected writer, everything else to slog
        - pattern: ^print(|ln)$
          msg: data is written to an injected writer, everything else to slog
        - pattern: ^panic$
          msg: return an error
        - pattern: ^prometheus\.MustRegister$
          pkg: ^github\.com/prometheus/client_golang/prometheus$
          msg: register with the injected registerer
        - pattern: ^os\.Exit$
          msg: only main ends the process; return an error or an exit code
        - pattern: ^t\.Skip(|f|Now)$
          msg: nothing is skipped

    gocritic:
      disabled-checks:
        - ifElseChain # a chain of two reads better than a switch
        - singleCaseSwitch # the errors.As switch often grows a second case

    godot:
      # Only what godoc shows must end in a full stop.
      scope: declarations

    gosec:
      excludes:
        - G304 # file names come from the operator: the configuration, `dedup key FILE`

    nolintlint:
      require-explanation: true
      require-specific: true
      allow-unused: false

    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: context-keys-type
        - name: dot-imports
        - name: empty-block
        - name: error-naming
        - name: error-return
        - name: error-strings
        - name: errorf
        - name: exported
        - name: increment-decrement
        - name: indent-error-flow
        - name: package-comments
        - name: range
        - name: receiver-naming
        - name: redefines-builtin-id
        - name: superfluous-else
        # time-naming is off: it takes retryMin, a minimum, for minutes.
        - name: unexported-return
        - name: unreachable-code
        - name: unused-parameter
        - name: var-declaration
        # var-naming is left to staticcheck (ST1003), which knows UUID and SHA
        # but not the package names it would refuse here.

    sloglint:
      attr-only: false # key, value pairs are what log/slog shows first
      no-mixed-args: true
      static-msg: false # a message may name the state it reports
      key-naming-case: snake

    staticcheck:
      checks:
        - all
        - -QF1008 # naming the embedded field says where the method comes from
        - -ST1000 # revive's package-comments asks for the same
        - -ST1020 # revive's exported asks for the same, with better words
        - -ST1021 # likewise
        - -ST1022 # likewise

    testifylint:
      enable-all: true
      disable:
        - require-error # assert is forbidden, so every check ends the test
        - encoded-compare # headers and golden files are compared byte by byte

    unparam:
      check-exported: false

    usetesting:
      os-setenv: true
      os-temp-dir: true
      context-background: true
      context-todo: true

  exclusions:
    # A run over one package would warn of the rules for all others.
    warn-unused: false
    rules:
      # The product has back-offs, which a context ends; a test awaits events.
      - path-except: _test\.go$|^integration/|^internal/dev/ledgertest/
        linters: [forbidigo]
        text: a test that sleeps
      # What ends a process or prints to a terminal: programs, and TestMain.
      - path: ^cmd/|^bench/|/cmd/|^integration/(mutation|chaos)/|_test\.go$
        linters: [forbidigo]
        text: only main ends the process|data is written to an injected writer
      # A listener on a loopback port waits for nobody.
      - linters: [noctx]
        text: net\.Listen
      # Tests and what starts services for them: fixed inputs, child processes
      # that outlive a context, files of their own, seeded randomness.
      - path: _test\.go$|^integration/|^internal/dev/ledgertest/|^internal/dev/devservices/|^bench/
        linters: [gosec]
        text: G101|G115|G122|G204|G301|G302|G304|G306|G402|G404|G702|G703
      - path: _test\.go$|^integration/|^internal/dev/ledgertest/|^internal/dev/devservices/|^bench/
        linters: [noctx]
        text: exec\.Command
      - path: _test\.go$|^integration/|^internal/dev/ledgertest/|^internal/dev/devservices/|^bench/
        linters: [errcheck]
        text: \.Close|os\.Remove
      # A test's helper may have a parameter that all its callers agree on.
      - path: _test\.go$|^integration/
        linters: [unparam]

formatters:
  enable:
    - gofumpt
    - gci # goimports would parse the whole package again for each of its files
  settings:
    gofumpt:
      module-path: dedupledger
    gci:
      sections: [standard, default, localmodule]

package client

// Flow lists the effective settings of a tenant:flow and the rule that sets each.
type Flow struct {
	_ struct{} `additionalProperties:"true"`

	Scope       string        `json:"scope" doc:"empty if only a topic was named, and its records have several"`
	Unused      bool          `json:"unused,omitempty" doc:"no message has had this tenant:flow, and no topic is fixed to it, so it may be mistyped"`
	Key         string        `json:"key,omitempty" doc:"the requested key"`
	Topic       string        `json:"topic,omitempty" doc:"the raw topic for which the settings hold"`
	Topics      []string      `json:"topics,omitempty" nullable:"false" doc:"the flow's raw topics"`
	LedgerScope string        `json:"ledgerScope" doc:"scope in which the flow's keys are unique, unless a key-specific rule overrides it"`
	Settings    []FlowSetting `json:"settings" nullable:"false" doc:"without a key, a name may appear several times; the first entry that matches a key applies"`
}

// FlowSetting is one value and its source.
type FlowSetting struct {
	_ struct{} `additionalProperties:"true"`

	Name  string `json:"name"`
	Value any    `json:"value" doc:"a string or a list of strings"`
	Keys  string `json:"keys" doc:"key glob; * matches all remaining keys"`
	From  string `json:"from" doc:"file and line, or built in"`
	Match string `json:"match,omitempty" doc:"the rule's match pattern"`
	Rule  string `json:"rule,omitempty" doc:"path of the rule, such as flows[4]"`
}

// KeyReport holds the key and hashes extracted from a message.
type KeyReport struct {
	_ struct{} `additionalProperties:"true"`

	File           string   `json:"file,omitempty"`
	Key            string   `json:"key,omitempty"`
	Code           string   `json:"code,omitempty" doc:"reason code, if no key was found"`
	Extractor      string   `json:"extractor,omitempty"`
	SHA256         string   `json:"sha256" pattern:"^[0-9a-f]{64}$" doc:"SHA-256 of the raw bytes"`
	Size           int      `json:"size" doc:"bytes"`
	ControlNumbers []string `json:"controlNumbers,omitempty" nullable:"false" doc:"control numbers, if the file holds several interchanges"`

	Note string   `json:"note,omitempty" doc:"present if the request named no scope, and the rules make another key; or why a tried record passes unchecked"`
	Flow *KeyFlow `json:"flow,omitempty" doc:"present if the request named a scope, or the tried record has one"`
}

// KeyFlow is the result of applying a flow's rules to a message.
type KeyFlow struct {
	_ struct{} `additionalProperties:"true"`

	Scope           string        `json:"scope"`
	LedgerScope     string        `json:"ledgerScope"`
	Window          string        `json:"window,omitempty" doc:"a duration, such as 30d"`
	Aliases         []string      `json:"aliases" nullable:"false"`
	HashMode        string        `json:"hashMode" doc:"raw means there is no canonical hash"`
	CanonicalSHA256 string        `json:"canonicalSha256,omitempty"`
	Tried           []Extraction  `json:"tried" nullable:"false" doc:"result of every extractor of the flow"`
	Settings        []FlowSetting `json:"settings" nullable:"false"`
}

// Extraction is the result of one extractor.
type Extraction struct {
	_ struct{} `additionalProperties:"true"`

	Extractor string     `json:"extractor"`
	Alias     bool       `json:"alias,omitempty" doc:"the extractor is listed under aliases"`
	Key       string     `json:"key,omitempty"`
	Taken     bool       `json:"taken,omitempty" doc:"this extractor supplied the primary key"`
	Code      string     `json:"code,omitempty"`
	Fields    []KeyField `json:"fields,omitempty" nullable:"false"`
}

// KeyField is one part of a key with its source: a header or a byte offset. Derived and
// decompressed values have neither.
type KeyField struct {
	_ struct{} `additionalProperties:"true"`

	Name   string `json:"name"`
	Value  string `json:"value"`
	Header string `json:"header,omitempty"`
	Offset *int   `json:"offset,omitempty"`
}

package client

// Flow is what the rules say of a tenant:flow, and which rule says so.
type Flow struct {
	_ struct{} `additionalProperties:"true"`

	Scope       string        `json:"scope"`
	Key         string        `json:"key,omitempty" doc:"the key it was asked for"`
	LedgerScope string        `json:"ledgerScope" doc:"where its keys are unique, unless a rule for some keys says otherwise"`
	Settings    []FlowSetting `json:"settings" nullable:"false" doc:"without a key there may be several of a name: the first that fits a key decides"`
}

// FlowSetting is one value and where it is written.
type FlowSetting struct {
	_ struct{} `additionalProperties:"true"`

	Name  string `json:"name"`
	Value any    `json:"value" doc:"text, or a list of texts"`
	Keys  string `json:"keys" doc:"glob; * for all that are left"`
	From  string `json:"from" doc:"file and line, or built in"`
	Match string `json:"match,omitempty" doc:"what the rule matches"`
	Rule  string `json:"rule,omitempty" doc:"flows[4]"`
}

// KeyReport is what was found in a message.
type KeyReport struct {
	_ struct{} `additionalProperties:"true"`

	File      string `json:"file,omitempty"`
	Key       string `json:"key,omitempty"`
	Code      string `json:"code,omitempty" doc:"closed code: why there is no key"`
	Extractor string `json:"extractor,omitempty"`
	SHA256    string `json:"sha256" pattern:"^[0-9a-f]{64}$" doc:"of the bytes as they are"`
	Size      int    `json:"size" doc:"bytes"`
	// ControlNumbers are those of a file that holds several interchanges.
	ControlNumbers []string `json:"controlNumbers,omitempty" nullable:"false" doc:"of a file that holds several interchanges"`

	Flow *KeyFlow `json:"flow,omitempty" doc:"where a scope was given"`
}

// KeyFlow is what the rules of a flow make of it.
type KeyFlow struct {
	_ struct{} `additionalProperties:"true"`

	Scope           string        `json:"scope"`
	LedgerScope     string        `json:"ledgerScope"`
	Window          string        `json:"window,omitempty" doc:"as 30d"`
	Aliases         []string      `json:"aliases" nullable:"false"`
	HashMode        string        `json:"hashMode" doc:"raw: there is no hash of a canonical form"`
	CanonicalSHA256 string        `json:"canonicalSha256,omitempty"`
	Tried           []Extraction  `json:"tried" nullable:"false" doc:"every extractor of the flow"`
	Settings        []FlowSetting `json:"settings" nullable:"false"`
}

// Extraction is what one extractor said.
type Extraction struct {
	_ struct{} `additionalProperties:"true"`

	Extractor string     `json:"extractor"`
	Alias     bool       `json:"alias,omitempty" doc:"of the setting aliases"`
	Key       string     `json:"key,omitempty"`
	Taken     bool       `json:"taken,omitempty" doc:"the first key of the chain"`
	Code      string     `json:"code,omitempty"`
	Fields    []KeyField `json:"fields,omitempty" nullable:"false"`
}

// KeyField is one of the fields of a key, and where it stands: in a header, or from an
// octet of the message on. It has neither where it is made of the content or unpacked.
type KeyField struct {
	_ struct{} `additionalProperties:"true"`

	Name   string `json:"name"`
	Value  string `json:"value"`
	Header string `json:"header,omitempty"`
	Offset *int   `json:"offset,omitempty"`
}

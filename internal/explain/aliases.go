package explain

import "dedupledger/client"

// Flow is [client.Flow].
type Flow = client.Flow

// Setting is [client.FlowSetting].
type Setting = client.FlowSetting

// Key is [client.KeyReport].
type Key = client.KeyReport

// Tried is [client.Extraction].
type Tried = client.Extraction

// Field is [client.KeyField].
type Field = client.KeyField

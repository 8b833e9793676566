package integration

// watching is a message of a flow that is only observed.
func watching(m message) message {
	m.Want.Observe = true
	return m
}

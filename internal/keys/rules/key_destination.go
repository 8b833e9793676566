package rules

// HasNamespace reports whether a rule gives a key of a tenant:flow a namespace. Such a key is shared by
// all clean topics, even if the namespace is named like the flow.
func (k Keyer) HasNamespace(tenantFlow, key string) bool {
	flow, known := k.set.FlowOn(k.topic, tenantFlow)
	return known && flow.Decide(key).Namespace != ""
}

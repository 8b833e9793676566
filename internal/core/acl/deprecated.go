package acl

// Right is the former name of [Entry].
//
// Deprecated: Use [Entry].
type Right = Entry

// Rights is the former name of [List].
//
// Deprecated: Use [List].
type Rights = List

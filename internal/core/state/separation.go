package state

// KindSeparate is the audit event of `dedup topics separate`, one for each scope that it has found.
// Its place is the old, shared scope, which keeps that scope's earlier rows and review items.
const KindSeparate = "separate"
